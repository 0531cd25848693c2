import type { SenderView, SubmissionDetailView, SubmissionPage, SubmissionView, SubmitterStatusView } from "@quorate/api";
import { reasonInWords, valueInFull } from "@quorate/api/internal";
import { useEffect, useState } from "preact/hooks";
import { Plots } from "./cluster/plots.tsx";
import { Submitter } from "./cluster/submitter.tsx";
import { SearchBox } from "./search-box.tsx";
import { type Address, hashOf } from "./shared/address.ts";
import { ApiError, pathWith, segmentOf } from "./shared/api.ts";
import { Copyable } from "./shared/copyable.tsx";
import { Dialog } from "./shared/dialog.tsx";
import { clockTime } from "./shared/format.ts";
import { IdLink } from "./shared/id-link.tsx";
import { Pages, Progress } from "./shared/lists.tsx";
import { Facts, Section, Status, Table } from "./shared/parts.tsx";
import { type Polled, usePolled } from "./shared/use-polled.ts";
import { ShortValue } from "./shared/values.tsx";
import { findSubmissions, HASHES_SEARCHED } from "./submission-search.ts";
import { Timeline } from "./votes/timeline.tsx";

const PAGE_ROWS = 50;

/** Everything below the verdict on a submitter's page. It has submissions, where a node has votes. */
export function SubmitterPage({ status, address }: { status: SubmitterStatusView; address: Address }) {
  const { view, text, detail } = address;
  return (
    <>
      <SearchBox address={address} hint="Id, question, key or transaction hash" onEnter={(typed) => void openMatch(typed)} />
      {view === "search" && text !== undefined ? <FoundSubmissions key={text} text={text} /> : <Deliveries status={status} address={address} />}
      {detail?.kind === "id" && <SubmissionDetail key={detail.name} txId={detail.name} />}
    </>
  );
}

function Deliveries({ status, address }: { status: SubmitterStatusView; address: Address }) {
  const sender = usePolled<SenderView>("/v1/sender");
  const polled = usePolled<SubmissionPage>(pathWith("/v1/submissions", { order: "newest", limit: PAGE_ROWS, after: address.after }));
  const page = polled.answer;
  return (
    <>
      {address.after === undefined && <Plots status={null} transactions={[]} submissions={page?.submissions ?? []} />}
      <Submitter view={{ status, sender: sender.failure === null ? sender.answer : null, problem: null }} />
      <Section id="submissions" title="Submissions">
        <Progress polled={polled} what="the submissions" />
        {page && <SubmissionTable rows={page.submissions} />}
        <Pages address={address} next={page?.next} what="submissions" />
      </Section>
    </>
  );
}

function FoundSubmissions({ text }: { text: string }) {
  const [found, setFound] = useState<readonly SubmissionView[] | ApiError | null>(null);
  useEffect(() => void findSubmissions(text).then(setFound), [text]);
  const rows = found instanceof ApiError ? null : found;
  return (
    <Section id="submissions" title="Submissions">
      <Progress polled={{ answer: rows, failure: found instanceof ApiError ? found : null }} what="the submissions" />
      {rows?.length === 0 && <p class="empty" role="status">No submission matches <q><bdi>{text}</bdi></q>.</p>}
      {rows !== null && rows.length > 0 && <SubmissionTable rows={rows} />}
      <p class="note">
        A whole id or question is found at any age, and a hash or key among the newest {HASHES_SEARCHED} submissions. A node's page finds older ones, and open ids.
      </p>
    </Section>
  );
}

/** Opens a search's only match. */
async function openMatch(text: string): Promise<void> {
  const found = text === "" ? [] : await findSubmissions(text);
  const [match, another] = found instanceof ApiError ? [] : found;
  const search = { view: "search", text } as const;
  // The reader may have gone on meanwhile.
  if (match && !another && location.hash === hashOf(search)) location.assign(hashOf({ ...search, detail: { kind: "id", name: match.txId } }));
}

function WhyNone({ polled }: { polled: Polled<unknown> }) {
  if (polled.failure?.code !== "TX_UNKNOWN") return <Progress polled={polled} what="this submission" />;
  return <p class="empty" role="status">This id was never queued for the chain. A node's page finds open ids, keys and hashes too.</p>;
}

function SubmissionTable({ rows }: { rows: readonly SubmissionView[] }) {
  return (
    <Table
      kind="feed"
      rows={rows}
      empty="Nothing was decided yet."
      attributesOf={({ txId }) => ({ key: txId })}
      columns={{
        Id: ({ txId }) => <IdLink txId={txId} />,
        State: ({ state, reason }) => <><Status code={state} /> <small>{reason && reasonInWords(reason)}</small></>,
        Value: ({ value }) => <ShortValue value={value} />,
        Nonce: ({ nonce }) => nonce ?? "–",
        Queued: ({ queuedAt }) => clockTime(queuedAt),
      }}
    />
  );
}

function SubmissionDetail({ txId }: { txId: string }) {
  const polled = usePolled<SubmissionDetailView>(`/v1/submissions/${segmentOf(txId)}`);
  const way = polled.answer;
  return (
    <Dialog title={txId}>
      <WhyNone polled={polled} />
      {way && (
        <Facts
          facts={[
            ["State", <><Status code={way.state} /> {way.reason && reasonInWords(way.reason)}</>],
            ["Value", <Copyable text={valueInFull(way.value)} />],
            ["Block", way.blockNumber ?? "–"],
            ["Transaction", way.txHash === null ? "–" : <Copyable text={way.txHash} />],
            ["Key", <Copyable text={way.key} />],
          ]}
        />
      )}
      <Timeline tx={null} evidence={[]} way={way} />
    </Dialog>
  );
}

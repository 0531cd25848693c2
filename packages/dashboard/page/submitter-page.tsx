import type { SenderView, SubmissionDetailView, SubmissionPage, SubmissionView, SubmitterStatusView } from "@quorate/api";
import { reasonInWords, valueInFull } from "@quorate/api/internal";
import { Plots } from "./cluster/plots.tsx";
import { Submitter } from "./cluster/submitter.tsx";
import { SearchBox } from "./search-box.tsx";
import { type Address, hashOf } from "./shared/address.ts";
import { pathWith, segmentOf } from "./shared/api.ts";
import { Copyable } from "./shared/copyable.tsx";
import { Dialog } from "./shared/dialog.tsx";
import { clockTime } from "./shared/format.ts";
import { IdLink } from "./shared/id-link.tsx";
import { Pages, Progress } from "./shared/lists.tsx";
import { Facts, Section, ShortValue, Status, Table } from "./shared/parts.tsx";
import { type Polled, usePolled } from "./shared/use-polled.ts";
import { Timeline } from "./votes/timeline.tsx";

const PAGE_ROWS = 50;

const useSubmission = (txId: string): Polled<SubmissionDetailView> => usePolled(`/v1/submissions/${segmentOf(txId)}`);

/** Everything below the verdict on a submitter's page. It has submissions, where a node has votes. */
export function SubmitterPage({ status, address }: { status: SubmitterStatusView; address: Address }) {
  const { view, text, detail } = address;
  const open = (txId: string): void => {
    if (txId !== "") location.assign(hashOf({ view: "search", text: txId, detail: { kind: "id", name: txId } }));
  };
  return (
    <>
      <SearchBox address={address} hint="A whole id" onEnter={open} />
      {view === "search" && text !== undefined ? <FoundSubmission txId={text} /> : <Deliveries status={status} address={address} />}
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

function FoundSubmission({ txId }: { txId: string }) {
  const polled = useSubmission(txId);
  return (
    <Section id="submissions" title="Submissions">
      <WhyNone polled={polled} />
      {polled.answer && <SubmissionTable rows={[polled.answer]} />}
    </Section>
  );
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
  const polled = useSubmission(txId);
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

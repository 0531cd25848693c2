import type { NodeStatus, PendingEntry, PendingPage } from "@quorate/api";
import { type Address, hashOf } from "../shared/address.ts";
import { pathWith } from "../shared/api.ts";
import { clockTime, someNames } from "../shared/format.ts";
import { IdLink, QuestionLink } from "../shared/id-link.tsx";
import { Pages, Progress } from "../shared/lists.tsx";
import { Badge, Section, Status, Table } from "../shared/parts.tsx";
import { usePolled } from "../shared/use-polled.ts";

const TITLE = "Awaiting this trustee";
const PAGE_ROWS = 50;
const OVERVIEW_ROWS = 5;

/** The view of the ids and questions that lack this trustee's value, or its decision in a dispute. */
export function Pending({ status, address }: { status: NodeStatus; address: Address }) {
  const polled = usePolled<PendingPage>(pathWith("/v1/pending", { after: address.after, limit: PAGE_ROWS }));
  const page = polled.answer;
  return (
    <Section id="pending" title={TITLE} aside={page?.total || ""}>
      <Progress polled={polled} what="the ids" />
      {page && <PendingTable rows={page.pending} status={status} />}
      {page?.complete === false && <p class="note">This list may be incomplete.</p>}
      <Pages address={address} next={page?.next} what="ids" />
    </Section>
  );
}

/** The most urgent of those that lack a value, if there are any. The overview lists disputes separately. */
export function FirstPending({ status }: { status: NodeStatus }) {
  const page = usePolled<PendingPage>(pathWith("/v1/pending", { limit: PAGE_ROWS })).answer;
  const rows = page?.pending.filter(({ dissenters }) => dissenters === undefined) ?? [];
  if (page === null || rows.length === 0) return null;
  return (
    <Section id="pending" title={TITLE} aside={<a href={hashOf({ view: "pending" })}>All {page.total}</a>}>
      <PendingTable rows={rows.slice(0, OVERVIEW_ROWS)} status={status} />
    </Section>
  );
}

function PendingStatus({ entry: { dissenters, status, question } }: { entry: PendingEntry }) {
  if (dissenters) return <><Badge tone="warn">disputed</Badge> <small>by {someNames(dissenters)}</small></>;
  if (status === "ABORTED_BYZANTINE") return <><Badge tone="warn">timed out</Badge> <small>ask {question}</small></>;
  return <Status code={status} />;
}

function PendingTable({ rows, status }: { rows: readonly PendingEntry[]; status: NodeStatus }) {
  const trustees = status.trustees.filter(({ banned }) => !banned).map(({ nodeId }) => nodeId);
  return (
    <Table
      kind="cards"
      rows={rows}
      empty="No id awaits this trustee's vote."
      attributesOf={({ txId }) => ({ key: txId, "data-pending": txId })}
      columns={{
        Id: ({ txId, question, openedAt }) => (openedAt === null && question !== null ? <QuestionLink name={question} /> : <IdLink txId={txId} />),
        Status: (entry) => <PendingStatus entry={entry} />,
        "Has a value": ({ voters }) => someNames(voters),
        Awaited: ({ voters }) => someNames(trustees.filter((nodeId) => !voters.includes(nodeId))),
        Deadline: ({ deadlineAt }) => (deadlineAt === null ? "none yet" : clockTime(deadlineAt)),
      }}
    />
  );
}

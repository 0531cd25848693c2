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

/** The view of the ids on which other trustees have voted, and this one has not. */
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

/** The most urgent of those ids, if there are any. */
export function FirstPending({ status }: { status: NodeStatus }) {
  const page = usePolled<PendingPage>(pathWith("/v1/pending", { limit: OVERVIEW_ROWS })).answer;
  if (!page?.pending.length) return null;
  return (
    <Section id="pending" title={TITLE} aside={<a href={hashOf({ view: "pending" })}>All {page.total}</a>}>
      <PendingTable rows={page.pending} status={status} />
    </Section>
  );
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
        Status: (entry) =>
          entry.dissenters ? <><Badge tone="warn">disputed</Badge> <small>by {someNames(entry.dissenters)}</small></> : entry.status === "ABORTED_BYZANTINE" ? <><Badge tone="warn">timed out</Badge> <small>ask {entry.question}</small></> : <Status code={entry.status} />,
        "Has a value": ({ voters }) => someNames(voters),
        Awaited: ({ voters }) => someNames(trustees.filter((nodeId) => !voters.includes(nodeId))),
        Deadline: ({ deadlineAt }) => (deadlineAt === null ? "none yet" : clockTime(deadlineAt)),
      }}
    />
  );
}

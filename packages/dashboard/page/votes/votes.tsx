import type { NodeStatus, TransactionView } from "@quorate/api";
import { type Address, hashOf } from "../shared/address.ts";
import { pathWith } from "../shared/api.ts";
import { clockTime, someNames } from "../shared/format.ts";
import { IdLink } from "../shared/id-link.tsx";
import { Filters, Pages, Progress } from "../shared/lists.tsx";
import { guardsOf, outcomeOf, violationsOf, votesInWords } from "../shared/meaning.ts";
import { Outcome, Section, Table } from "../shared/parts.tsx";
import { usePolled } from "../shared/use-polled.ts";
import { ShortValue } from "../shared/values.tsx";

interface Page {
  readonly transactions: readonly TransactionView[];
  readonly next: string | null;
}

/** The statuses that each value of the address's `only` selects. */
const STATUSES = new Map([
  ["open", "COLLECTING"],
  ["decided", "THRESHOLD_REACHED,SUBMITTED"],
  ["aborted", "ABORTED_BYZANTINE"],
]);
const OVERVIEW_ROWS = 10;
const IN_MEMORY = "The list has the ids in this node's memory. Search also finds older ids, and those from before its start.";

/** The view of all ids in the node's memory, the last opened first. */
export function Votes({ status, address }: { status: NodeStatus; address: Address }) {
  const polled = usePolled<Page>(pathWith("/v1/transactions", { status: STATUSES.get(address.only ?? ""), after: address.after }));
  const page = polled.answer;
  const choices = { All: undefined, Open: "open", "On the way": "decided", Aborted: "aborted" };
  return (
    <Section id="transactions" title="Votes" aside={<Filters address={address} choices={choices} />}>
      <Progress polled={polled} what="the ids" />
      {page && <VoteTable rows={page.transactions} status={status} empty="No such id is in this node's memory." />}
      {page?.next === null && <p class="note">{IN_MEMORY}</p>}
      <Pages address={address} next={page?.next} what="ids" />
    </Section>
  );
}

export function NewestVotes({ status }: { status: NodeStatus }) {
  const polled = usePolled<Page>(pathWith("/v1/transactions", { limit: OVERVIEW_ROWS }));
  const page = polled.answer;
  return (
    <Section id="transactions" title="Newest votes" aside={<a href={hashOf({ view: "votes" })}>All votes</a>}>
      <Progress polled={polled} what="the ids" />
      {page && <VoteTable rows={page.transactions} status={status} empty="This node has seen no votes since it started. Search finds earlier ids." />}
    </Section>
  );
}

function VoteTable({ rows, status, empty }: { rows: readonly TransactionView[]; status: NodeStatus; empty: string }) {
  const { totalNodes } = status;
  const guards = guardsOf(status);
  return (
    <Table
      kind="feed"
      rows={rows}
      empty={empty}
      attributesOf={({ txId }) => ({ key: txId, "data-tx": txId })}
      columns={{
        Id: ({ txId }) => <IdLink txId={txId} />,
        Status: (tx) => (
          <>
            <Outcome tx={tx} guards={guards} /> <small>{outcomeOf(tx, guards).reason}</small>
            {tx.awaited?.length ? <small>awaits {someNames(tx.awaited)}</small> : null}
            {violationsOf(tx).map(({ text, isOffence }) => (
              <small key={text} class={`violation ${isOffence ? "bad" : ""}`}>{text}</small>
            ))}
          </>
        ),
        Value: ({ value }) => (value ? <ShortValue value={value} /> : "–"),
        Votes: (tx) => votesInWords(tx, totalNodes),
        Opened: ({ openedAt }) => clockTime(openedAt),
      }}
    />
  );
}

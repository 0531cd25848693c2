import type { NodeStatus } from "@quorate/api";
import { useState } from "preact/hooks";
import { Aborts } from "./aborts.tsx";
import { Cluster } from "./cluster.tsx";
import { outcomeOf, valueInFull } from "./meaning.ts";
import { Tile } from "./parts.tsx";
import { Plots } from "./plots.tsx";
import { Routes } from "./routes.tsx";
import { Bans, Submitter, Transactions, Trustees } from "./sections.tsx";
import { onTheWay, type State } from "./state.ts";

type OnOpen = (kind: "tx" | "evidence", id: string) => void;

/**
 * The consensus view, which shows the trustees, their votes, and the delivery of results to the
 * chain.
 */
export function Consensus({ state, status, onOpen }: { state: State; status: NodeStatus; onOpen: OnOpen }) {
  return (
    <>
      <Tiles state={state} />
      <Aborts aborts={status.aborts} onOpen={(id) => onOpen("tx", id)} />
      <Plots state={state} />
      <Trustees state={state} />
      <Routes status={status} />
      <div class="columns">
        <div>
          <Votes state={state} status={status} onOpen={onOpen} />
        </div>
        <div>
          <Cluster status={status} />
          <Bans bans={state.bans} isBlind={isBlind(state)} onEvidence={(id) => onOpen("evidence", id)} />
          {state.submitter !== null && <Submitter view={state.submitter} />}
        </div>
      </div>
    </>
  );
}

/** Lists the newest transactions, with a text filter. */
export function Votes({ state, status, onOpen }: { state: State; status: NodeStatus; onOpen: OnOpen }) {
  const [filter, setFilter] = useState("");
  const { guards, totalNodes } = status;
  const wanted = filter.trim().toLowerCase();
  const textOf = (tx: State["transactions"][number]): string =>
    `${tx.txId} ${tx.status} ${outcomeOf(tx, guards).label} ${tx.value ?? ""} ${valueInFull(tx.value ?? "")}`.toLowerCase();
  const shown = wanted === "" ? state.transactions : state.transactions.filter((tx) => textOf(tx).includes(wanted));
  return (
    <Transactions
      transactions={shown.slice(0, 50)}
      guards={guards}
      totalNodes={totalNodes}
      isLoaded={state.hasTransactions}
      filter={filter}
      onFilter={setFilter}
      onOpen={(id) => onOpen("tx", id)}
    />
  );
}

/**
 * Whether the node has lost its connection to etcd, so that its counts may be out of date. Also
 * true while there is no status.
 */
const isBlind = ({ status }: State): boolean => status?.checks.some(({ name, ok }) => name === "etcd" && !ok) ?? true;

function Tiles({ state }: { state: State }) {
  const { status, bans } = state;
  if (status === null) return null;
  const fit = status.trustees.filter((t) => t.online && !t.banned && !t.absence).length;
  const spare = fit - status.threshold;
  const known = (count: number) => (count === 0 && isBlind(state) ? "–" : count);
  return (
    <dl class="tiles">
      <Tile
        label="Trustees that vote"
        value={`${fit} of ${status.totalNodes}`}
        note={isBlind(state) ? "as last seen in etcd" : spare < 0 ? `${-spare} too few for a decision` : `${status.threshold} needed, ${spare} to spare`}
        tone={spare < 0 ? "bad" : spare === 0 || isBlind(state) ? "warn" : "good"}
      />
      {status.log && <LogTile log={status.log} />}
      <Tile label="Awaiting a vote or their deadline" value={known(status.openTransactions)} note={`votes not recorded yet: ${status.pendingVotes}`} />
      <Tile label="Bans" value={known(bans.length)} tone={bans.length > 0 ? "bad" : isBlind(state) ? "warn" : "good"} />
      <OnChainTile state={state} />
    </dl>
  );
}

function LogTile({ log }: { log: NonNullable<NodeStatus["log"]> }) {
  const spare = log.signing - log.needed;
  const note = spare < 0 ? `${-spare} too few nodes for the next block` : `${log.needed} nodes needed, ${spare} to spare`;
  return <Tile label="Final block" value={log.height} note={note} tone={spare < 0 ? "bad" : spare === 0 ? "warn" : "good"} />;
}

function OnChainTile({ state }: { state: State }) {
  const { status, submitter, transactions } = state;
  if (status?.log) {
    const isFailing = status.checks.some(({ name, ok }) => (name === "delivery" || name === "account") && !ok);
    return <Tile label="On the way to the chain" value={status.log.undelivered} note={isFailing ? "this node fails to deliver" : "the trustees deliver them"} tone={isFailing ? "bad" : "quiet"} />;
  }
  if (submitter === null) {
    const confirmed = transactions.filter((tx) => tx.status === "CONFIRMED").length;
    return <Tile label="On chain" value={confirmed} note={`of the newest ${transactions.length} in memory; no submitter is configured here`} tone="quiet" />;
  }
  const counts = submitter.status?.counts ?? null;
  if (counts === null) return <Tile label="On chain" value="–" note="unknown: the submitter does not report it" tone="bad" />;
  const isReady = submitter.status?.checks.every(({ ok, advisory }) => ok || advisory);
  const note =
    counts.QUARANTINED > 0
      ? `${counts.QUARANTINED} quarantined`
      : `${onTheWay(counts)} on the way${isReady ? "" : ", and the submitter is not ready"}`;
  return <Tile label="On chain" value={counts.FINALIZED} note={note} tone={counts.QUARANTINED > 0 || !isReady ? "bad" : "quiet"} />;
}

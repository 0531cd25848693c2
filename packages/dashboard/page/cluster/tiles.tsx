import type { NodeStatus, TransactionView } from "@quorate/api";
import { Tile } from "../shared/parts.tsx";
import { isBehind, isBlind, type State } from "../shared/state.ts";

export function Tiles({ state, bans, transactions }: { state: State; bans: number | undefined; transactions: readonly TransactionView[] }) {
  const { status } = state;
  const fit = status.trustees.filter((t) => t.online && !t.banned && !t.absence).length;
  const spare = fit - status.threshold;
  if (isBehind(state)) return null;
  const known = (count: number) => (count === 0 && isBlind(status) ? "–" : count);
  return (
    <dl class="tiles">
      <Tile
        label="Trustees that vote"
        value={`${fit} of ${status.totalNodes}`}
        note={isBlind(status) ? "as last seen in etcd" : spare < 0 ? `${-spare} too few for a decision` : `${status.threshold} needed, ${spare} to spare`}
        tone={spare < 0 ? "bad" : spare === 0 || isBlind(status) ? "warn" : "good"}
      />
      {status.log && <LogTile log={status.log} />}
      <Tile label="Awaiting a vote or their deadline" value={known(status.openTransactions)} note={`votes not recorded yet: ${status.pendingVotes}`} />
      <Tile label="Bans" value={bans === undefined ? "–" : known(bans)} tone={bans ? "bad" : bans === undefined || isBlind(status) ? "warn" : "good"} />
      <OnChainTile state={state} transactions={transactions} />
    </dl>
  );
}

function LogTile({ log }: { log: NonNullable<NodeStatus["log"]> }) {
  const spare = log.signing - log.needed;
  const note = spare < 0 ? `${-spare} too few nodes for the next block` : `${log.needed} nodes needed, ${spare} to spare`;
  return <Tile label="Final block" value={log.height} note={note} tone={spare < 0 ? "bad" : spare === 0 ? "warn" : "good"} />;
}

function OnChainTile({ state, transactions }: { state: State; transactions: readonly TransactionView[] }) {
  const { status, submitter } = state;
  if (status.log) {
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
  const onTheWay = counts.QUEUED + counts.CERTIFIED + counts.ASSIGNED + counts.INCLUDED;
  const note =
    counts.QUARANTINED > 0
      ? `${counts.QUARANTINED} quarantined`
      : `${onTheWay} on the way${isReady ? "" : ", and the submitter is not ready"}`;
  return <Tile label="On chain" value={counts.FINALIZED} note={note} tone={counts.QUARANTINED > 0 || !isReady ? "bad" : "quiet"} />;
}

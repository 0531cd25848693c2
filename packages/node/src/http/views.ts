import type {
  Checked,
  NODE_API,
  NodeStatus,
  QuestionSummary,
  TransactionView,
  TrusteeView,
} from "@quorate/api";
import { quorumSizeOf } from "@quorate/bft-mode/consensus";
import {
  assert,
  faultBounds,
  gradeOf,
  isArchived,
  isoTime,
  isSettled,
  type NodeId,
  type PeerId,
  type TxId,
  type TxSnapshot,
  valueBitsOf,
} from "@quorate/core";
import type { LogStatus } from "@quorate/core/ports";
import { everyCharter, type Standing, type TallyView, type TrusteeNode } from "@quorate/engine";
import { abortsJson, pendingAbortJson } from "./abort-views.ts";

/** How many of the newest decided ids in the view are used to compute participation. */
const PARTICIPATION_WINDOW = 100;

/** The parts of a node that the status response needs. */
export interface StatusContext {
  readonly node: Pick<
    TrusteeNode,
    | "checks"
    | "set"
    | "view"
    | "openTransactions"
    | "pendingVotes"
    | "clockOffsetMs"
    | "absences"
    | "contractAddress"
    | "aborts"
    | "hasSwept"
    | "results"
    | "payer"
  >;
  readonly observedRoutes?: () => NonNullable<NodeStatus["routes"]>;
  readonly observedGuards?: () => NonNullable<NodeStatus["guards"]>;
  readonly observedBridges?: () => NonNullable<NodeStatus["bridges"]>;
  readonly questionSummary?: () => QuestionSummary | null;
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  readonly version: string;
  /** The status of the BFT log. Absent in etcd mode. */
  readonly logStatus?: (() => LogStatus | null) | undefined;
}

/**
 * Converts an id's state to its API form. The tally's value is used only until the node has read
 * the value from the contract.
 * @param standing the status and value as the node has verified them
 */
export function transactionJson(snapshot: TxSnapshot, standing: Standing): TransactionView {
  const { txId, record, votes, violations, claim } = snapshot;
  const { status, final, lost, mayHaveMoved } = standing;
  assert(status !== null, "a transaction that is told has a status");
  const isAborted = status === "ABORTED_BYZANTINE";
  const value = standing.value ?? (isAborted ? null : (claim ?? record?.value ?? null));
  const byNode = [...votes.values()].sort((a, b) => (a.vote.nodeId < b.vote.nodeId ? -1 : 1));
  return {
    txId,
    status,
    settled: isSettled(status),
    final,
    ...pendingAbortJson(standing),
    ...(lost && { lost }),
    // An archived id's votes are only in the history.
    archived: isArchived(snapshot),
    value: value?.toString() ?? null,
    reason: isAborted ? (record?.reason ?? null) : null,
    epoch: record?.epoch ?? null,
    openedAt: record === null ? null : isoTime(record.openedAtMs),
    deadlineAt:
      record === null || record.deadlineAtMs === null ? null : isoTime(record.deadlineAtMs),
    unanimous: record?.unanimous ?? false,
    offenders: record?.offenders ?? [],
    absent: record?.absent ?? null,
    votes: byNode.map(({ vote }) => ({
      nodeId: vote.nodeId,
      value: vote.value.toString(),
      issuedAt: isoTime(vote.issuedAtMs),
    })),
    violations: [...violations]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([nodeId, types]) =>
        [...types].toSorted().map((type) => ({ nodeId, type, grade: gradeOf(type) })),
      ),
    chain: status === "CONFIRMED" && !mayHaveMoved ? (record?.chain ?? null) : null,
  };
}

/** Adds who has yet to vote on an open id. It keeps the trustees of the charter that it opened under. */
export function withAwaited(
  node: Pick<TrusteeNode, "view" | "config">,
  tx: TransactionView,
): TransactionView {
  if (tx.status !== "COLLECTING") return tx;
  const charter = everyCharter(node.config)
    .values()
    .find(({ epoch }) => epoch === tx.epoch);
  if (charter === undefined) return tx;
  const voters = new Set(tx.votes.map(({ nodeId }) => nodeId));
  const awaited = charter.trustees.filter(
    ({ nodeId, peerId }) => !voters.has(nodeId) && !node.view.bans.has(peerId),
  );
  return { ...tx, awaited: awaited.map(({ nodeId }) => nodeId) };
}

/**
 * A page of the ids in the view, sorted by opening time. That time never changes, so paging neither
 * repeats nor skips an id. An old id that was only looked up is left out.
 */
export function transactionPage(
  node: Pick<TrusteeNode, "view" | "results" | "config">,
  { status, after, limit }: Checked<typeof NODE_API.routes.transactions>["query"],
) {
  const { view } = node;
  const [ms, id] = after === undefined ? [Infinity, ""] : [+after.slice(0, 16), after.slice(17)];
  // All cached ids are sorted, but snapshots are built only for this page.
  const older = view
    .recent()
    .filter((txId) => !view.wasLookedUp(txId))
    .map((txId) => ({ txId, atMs: view.record(txId)?.openedAtMs ?? 0 }))
    .filter(({ txId, atMs }) => atMs < ms || (atMs === ms && txId < id))
    .sort((a, b) => b.atMs - a.atMs || (a.txId < b.txId ? 1 : -1));
  const known = older.values().map(({ txId }) => knownIn(view, txId));
  const isWanted = (tx: TxSnapshot): boolean =>
    status?.some((wanted) => wanted === node.results.standingOf(tx).status) ?? true;
  const found = [
    ...known
      .filter((tx) => tx !== null)
      .filter(isWanted)
      .take(limit + 1),
  ];
  const last = found.length > limit ? found[limit - 1] : undefined;
  return {
    transactions: found
      .slice(0, limit)
      .map((tx) => withAwaited(node, transactionJson(tx, node.results.standingOf(tx)))),
    next: last ? `${String(last.record?.openedAtMs ?? 0).padStart(16, "0")}:${last.txId}` : null,
  };
}

/**
 * An id's snapshot from the view. Null if the id was purged, or if the view has seen only its later
 * changes.
 */
export function knownIn(view: TallyView, txId: TxId): TxSnapshot | null {
  const snapshot = view.snapshot(txId)?.snapshot;
  return snapshot === undefined || snapshot.status === null ? null : snapshot;
}

/**
 * For each trustee, how many of the newest decided ids it voted on, and when it last voted on any
 * id, open or decided. Only ids that opened while this node ran count, because it has just a few of
 * the earlier ones.
 */
function participationOf(view: TallyView) {
  const recent = view
    .recent()
    .values()
    .filter((txId) => view.sawOpening(txId))
    .take(2 * PARTICIPATION_WINDOW)
    .map((txId) => knownIn(view, txId))
    .filter((snapshot) => snapshot !== null)
    .toArray()
    // Reading an id from the store moves it to the front of the view.
    .sort((a, b) => (b.record?.openedAtMs ?? 0) - (a.record?.openedAtMs ?? 0));
  const lastVotesMs = new Map<NodeId, number>();
  for (const { votes } of recent)
    for (const [nodeId, { vote }] of votes)
      lastVotesMs.set(nodeId, Math.max(lastVotesMs.get(nodeId) ?? 0, vote.issuedAtMs));
  const decided = recent
    .filter(({ status }) => status !== "COLLECTING")
    .slice(0, PARTICIPATION_WINDOW);
  const voted = new Map<NodeId, number>();
  for (const { votes } of decided)
    for (const nodeId of votes.keys()) voted.set(nodeId, (voted.get(nodeId) ?? 0) + 1);
  return { voted, lastVotesMs, transactions: decided.length };
}

function absenceJson({ absences }: StatusContext["node"], nodeId: NodeId): TrusteeView["absence"] {
  const sinceMs = absences.sinceMs(nodeId);
  return sinceMs === null ? null : { since: isoTime(sinceMs), missed: absences.missedBy(nodeId) };
}

export function statusJson(context: StatusContext): NodeStatus {
  const { node, clusterId, nodeId, peerId, version } = context;
  const checks = node.checks();
  const { set, payer } = node;
  const { voted, lastVotesMs, transactions } = participationOf(node.view);
  const bounds = faultBounds(set.trustees.length, set.threshold);
  const liveness = Math.min(
    bounds.liveness,
    set.trustees.length - neededOnline(set.trustees, checks),
  );
  return {
    clusterId,
    nodeId,
    peerId,
    version,
    epoch: set.epoch,
    charter: set.fingerprint,
    rules: set.rules,
    contractAddress: node.contractAddress,
    valueBits: valueBitsOf(set),
    order: context.logStatus ? "trustees" : "etcd",
    log: context.logStatus?.() ?? null,
    routes: context.observedRoutes?.() ?? [],
    guards: context.observedGuards?.() ?? [],
    bridges: context.observedBridges?.() ?? [],
    threshold: set.threshold,
    totalNodes: set.trustees.length,
    faultBounds: { ...bounds, liveness },
    ready: checks.every((c) => c.ok || c.advisory),
    checks,
    trustees: set.trustees.map((t) => {
      const presence = node.view.presence.get(t.peerId);
      const ban = node.view.banRecords.get(t.peerId);
      const lastVoteMs = lastVotesMs.get(t.nodeId);
      return {
        nodeId: t.nodeId,
        peerId: t.peerId,
        online: presence !== undefined,
        banned: node.view.bans.has(t.peerId),
        banReason: ban?.reason ?? null,
        absence: ban ? null : absenceJson(node, t.nodeId),
        version: presence?.version ?? null,
        apiUrl: presence?.apiUrl ?? null,
        upSince: presence === undefined ? null : isoTime(presence.startedAtMs),
        participation: { votes: voted.get(t.nodeId) ?? 0, transactions },
        clockOffsetMs: node.clockOffsetMs(t.nodeId),
        lastVoteAt: lastVoteMs === undefined ? null : isoTime(lastVoteMs),
      };
    }),
    aborts: abortsJson(node),
    questions: context.questionSummary?.() ?? null,
    payer: payer && { address: payer.address, balanceWei: payer.balanceWei?.toString() ?? null },
    openTransactions: node.openTransactions,
    pendingVotes: node.pendingVotes,
  };
}

/**
 * How many nodes must be online for consensus in BFT mode, regardless of the threshold. It is 0 in
 * etcd mode.
 */
export const neededOnline = (trustees: readonly unknown[], checks: NodeStatus["checks"]): number =>
  checks.some(({ name }) => name === "log") ? quorumSizeOf(trustees.length) : 0;

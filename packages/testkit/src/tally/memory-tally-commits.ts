import {
  addViolation,
  type Batch,
  type Bytes32,
  claimOf,
  decisionOf,
  type EvidenceGrade,
  guardedPeers,
  indexChangeOf,
  type NodeId,
  needsNoClaim,
  type PeerId,
  type TxId,
  type ViolationType,
} from "@quorate/core";
import type {
  BanEntry,
  Change,
  CommitOutcome,
  PurgeOutcome,
  PurgeRequest,
  StandaloneViolation,
  TxCommit,
  VersionedSnapshot,
  ViolationsPage,
} from "@quorate/core/ports";
import { refused } from "../stand-in.ts";
import type { OpenViolation, SharedTally, TxState } from "./memory-tally-shared.ts";

/** What a commit is guarded by. */
export type TallyGuard = "epoch" | "status" | "vote" | "ban" | "decision" | "claim";

/**
 * Each commit with its own guards and outcome, as the store in etcd does it.
 * @param forgets guards that are not looked at
 */
export function commitAll(
  shared: SharedTally,
  forgets: ReadonlySet<TallyGuard> | undefined,
  commits: readonly TxCommit[],
  epochVersion: bigint,
  ask?: { readonly id: Bytes32; readonly batch: Batch },
): readonly CommitOutcome[] {
  // As in etcd: commits that write keys of several transactions go in Txns of their own.
  const alone = ({ writes }: TxCommit): boolean => writes.bans.length > 0;
  const together = commits.filter((commit) => !alone(commit));
  const outcomes = new Map<TxCommit, CommitOutcome>();
  for (const txn of [together, ...commits.filter(alone).map((commit) => [commit])]) {
    const good = txn.filter((commit) => guardsHold(shared, forgets, commit, epochVersion));
    const changes = good.flatMap((commit) => apply(shared, commit));
    if (ask && good.length > 0 && good.length === commits.length && !shared.batches.has(ask.id)) {
      shared.batches.set(ask.id, { batch: ask.batch, signatures: new Map() });
      changes.push({ kind: "batch", ...ask });
    }
    if (good.length > 0) shared.publish(changes);
    const committed = { kind: "committed", revision: shared.revision } as const;
    for (const commit of txn)
      outcomes.set(commit, good.includes(commit) ? committed : conflictOf(shared, commit));
  }
  return commits.flatMap((commit) => outcomes.get(commit) ?? []);
}

function guardsHold(
  shared: SharedTally,
  forgets: ReadonlySet<TallyGuard> | undefined,
  { version, writes, removes = false, bansSeen = 0n, votesSeen = 0n }: TxCommit,
  epochVersion: bigint,
): boolean {
  const tx = shared.transactions.get(writes.txId);
  const isOpenPlace = (nodeId: NodeId) => tx?.votes.has(nodeId) !== true || tx.version <= votesSeen;
  const isBanSeen = (peerId: PeerId) => (shared.bans.get(peerId)?.version ?? 0n) <= bansSeen;
  const guards: readonly (readonly [TallyGuard, boolean])[] = [
    ["epoch", (shared.config?.epochVersion ?? 0n) === epochVersion],
    ["status", (tx?.version ?? 0n) === version],
    ["decision", removes || tx !== undefined || !shared.tombstones.has(writes.txId)],
    ["decision", removes || writes.decision === null || (tx?.decision ?? null) === null],
    ["claim", removes || !needsNoClaim(writes) || (tx?.claim ?? null) === null],
    ["vote", writes.newVotes.every(({ vote }) => isOpenPlace(vote.nodeId))],
    ["ban", guardedPeers(writes).every(isBanSeen)],
  ];
  return guards.every(([guard, holds]) => holds || forgets?.has(guard) === true);
}

function apply(shared: SharedTally, { writes, removes = false }: TxCommit): readonly Change[] {
  const { txId } = writes;
  const revision = shared.nextRevision;
  const before = shared.transactions.get(txId);
  const tx: TxState = before ?? {
    created: revision,
    version: revision,
    status: writes.status,
    record: null,
    votes: new Map(),
    violations: new Map(),
    claim: null,
    decision: null,
  };
  shared.transactions.set(txId, tx);
  const indexChange = indexChangeOf(writes, before === undefined || removes);
  if (indexChange === "add") shared.openIndex.add(txId);
  if (indexChange === "remove") shared.openIndex.delete(txId);
  const changes: Change[] = [];
  for (const vote of writes.newVotes) {
    tx.votes.set(vote.vote.nodeId, vote);
    const { peerId, ...signed } = vote;
    changes.push({ kind: "vote", txId, vote: signed, peerId });
  }
  for (const [value, count] of writes.counts) changes.push({ kind: "count", txId, value, count });
  tx.version = revision;
  tx.status = writes.status;
  changes.push({ kind: "status", txId, status: tx.status, created: before === undefined });
  if (writes.record !== null) {
    tx.record = writes.record;
    changes.push({ kind: "record", txId, record: writes.record });
  }
  const claim = claimOf(writes);
  if (removes) {
    if (tx.claim !== null && claim === null) changes.push({ kind: "claim", txId, value: null });
    const decided = tx.decision !== null || shared.tombstones.delete(txId);
    if (decided && writes.decision === null)
      changes.push({ kind: "decision", txId, decision: null });
    tx.claim = null;
    tx.decision = null;
  }
  if (claim !== null) {
    tx.claim = claim;
    changes.push({ kind: "claim", txId, value: claim });
  }
  if (writes.decision !== null) {
    tx.decision = writes.decision;
    changes.push({ kind: "decision", txId, decision: writes.decision });
  }
  for (const violation of writes.violations) changes.push(putViolation(shared, violation));
  for (const ban of writes.bans) changes.push(putBan(shared, ban));
  return changes;
}

function conflictOf(shared: SharedTally, { writes }: TxCommit): CommitOutcome {
  const bans = new Map<PeerId, EvidenceGrade>();
  for (const peerId of guardedPeers(writes)) {
    const ban = shared.bans.get(peerId)?.ban;
    if (ban !== undefined) bans.set(peerId, ban.grade);
  }
  return { kind: "conflict", fresh: snapshotOf(shared, writes.txId), bans };
}

export function snapshotOf(shared: SharedTally, txId: TxId): VersionedSnapshot {
  const { revision, transactions } = shared;
  const tx = transactions.get(txId);
  const violations = new Map<NodeId, Set<ViolationType>>();
  for (const { nodeId, type } of violationsOf(shared, txId))
    if (nodeId !== null) addViolation(violations, nodeId, type);
  const snapshot = {
    txId,
    status: tx?.status ?? null,
    record: tx?.record ?? null,
    votes: new Map(tx?.votes),
    violations,
    claim: tx?.claim ?? null,
    decision: tx?.decision ?? shared.tombstones.get(txId) ?? null,
  };
  return { snapshot, version: tx?.version ?? 0n, revision };
}

export function violationsOf(shared: SharedTally, txId: TxId): readonly OpenViolation[] {
  const { transactions, strayViolations } = shared;
  const stray = [...strayViolations.values()].filter((v) => v.txId === txId);
  return [...(transactions.get(txId)?.violations.values() ?? []), ...stray];
}

const keyOf = ({ txId, peerId, type }: OpenViolation): string => `${txId}/${peerId}/${type}`;

function putViolation(shared: SharedTally, violation: OpenViolation): Change {
  const { transactions, strayViolations: stray } = shared;
  // One key, also when it was recorded before anybody voted.
  stray.delete(keyOf(violation));
  (transactions.get(violation.txId)?.violations ?? stray).set(keyOf(violation), violation);
  return { kind: "violation", violation };
}

function putBan(shared: SharedTally, ban: BanEntry): Change {
  shared.bans.set(ban.peerId, { ban, version: shared.nextRevision });
  return { kind: "ban", peerId: ban.peerId, ban };
}

export function restoreBan(shared: SharedTally, entry: StandaloneViolation, version: bigint) {
  if ((shared.bans.get(entry.ban.peerId)?.version ?? 0n) !== version) return false;
  shared.publish([putViolation(shared, entry.violation), putBan(shared, entry.ban)]);
  return true;
}

export function recordViolation(shared: SharedTally, { violation, ban }: StandaloneViolation) {
  if (violationsOf(shared, violation.txId).map(keyOf).includes(keyOf(violation))) return false;
  const before = shared.bans.get(violation.peerId)?.ban;
  const bans = before === undefined || (before.grade === "OPINION" && ban.grade === "PROOF");
  shared.publish([putViolation(shared, violation), ...(bans ? [putBan(shared, ban)] : [])]);
  return true;
}

export function pageOfViolations(
  { strayViolations, transactions }: SharedTally,
  { after, limit }: { readonly after: string | null; readonly limit: number },
): ViolationsPage {
  const placeOf = (violation: OpenViolation): string => `violations/${keyOf(violation)}`;
  const cursorOf = (place: string): string => Buffer.from(place, "latin1").toString("base64url");
  const from = Buffer.from(after ?? "", "base64url").toString("latin1");
  if (after !== null && !(cursorOf(from) === after && from.startsWith("violations/")))
    throw refused("the page cursor is not valid");
  const rest = [strayViolations, ...[...transactions.values()].map((tx) => tx.violations)]
    .flatMap((some) => [...some.values()])
    .filter((violation) => placeOf(violation) > from)
    .sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  const last = rest.length > limit ? rest[limit - 1] : undefined;
  return { violations: rest.slice(0, limit), next: last ? cursorOf(placeOf(last)) : null };
}

/** One mutation for all of them, as in etcd. */
export function purgeAll(shared: SharedTally, requests: readonly PurgeRequest[]) {
  const changes: Change[] = [];
  const outcomes = requests.map((request) => purgeOne(shared, request, changes));
  if (outcomes.includes("purged") || outcomes.includes("freed")) shared.publish(changes);
  return outcomes;
}

function purgeOne(
  shared: SharedTally,
  { txId, level, throughRevision }: PurgeRequest,
  changes: Change[],
): PurgeOutcome {
  const tx = shared.transactions.get(txId);
  if (tx === undefined) return "gone";
  const decision = decisionOf(tx);
  if (decision === null) return "kept";
  if (level === "votes" && tx.votes.size === 0 && tx.decision !== null) return "gone";
  // Its version is also the revision of its last change: every commit rewrites the status.
  if (tx.version > throughRevision && tx.votes.size > 0) return "kept";
  if (!shared.quota.tryWrite()) {
    // A full store can only delete, so it keeps the votes of an id whose decision is not written.
    if (tx.votes.size === 0 || tx.decision === null) return "kept";
    tx.votes.clear();
    changes.push({ kind: "archived", txId });
    return "freed";
  }
  // Watchers see what etcd's keys tell: a decision that had to be written, and votes that went.
  if (tx.decision === null) changes.push({ kind: "decision", txId, decision });
  if (tx.votes.size > 0) changes.push({ kind: "archived", txId });
  tx.decision ??= decision;
  tx.votes.clear();
  if (level === "votes") {
    // Moved on, so that what was decided on the votes finds its guard void.
    tx.version = shared.nextRevision;
    changes.push({ kind: "status", txId, status: tx.status, created: false });
  } else {
    shared.transactions.delete(txId);
    shared.tombstones.set(txId, tx.decision);
    for (const [key, violation] of tx.violations) shared.strayViolations.set(key, violation);
    changes.push({ kind: "status", txId, status: null, created: false });
    if (tx.claim !== null) changes.push({ kind: "claim", txId, value: null });
  }
  return "purged";
}

export function dropOne(shared: SharedTally, txId: TxId, version: bigint): boolean {
  const tx = shared.transactions.get(txId);
  if (tx?.version !== version || tx.decision !== null || tx.claim !== null) return false;
  shared.transactions.delete(txId);
  for (const [key, violation] of tx.violations) shared.strayViolations.set(key, violation);
  shared.publish([
    { kind: "archived", txId },
    { kind: "status", txId, status: null, created: false },
  ]);
  return true;
}

import {
  addViolation,
  assert,
  claimOf,
  type EvidenceGrade,
  guardedPeers,
  type NodeId,
  needsNoClaim,
  type PeerId,
  type TxId,
  type ViolationType,
} from "@quorate/core";
import {
  type Change,
  type CommitOutcome,
  type TxCommit,
  type VersionedSnapshot,
} from "@quorate/ports";
import { setBan, violationKey } from "./memory-tally-bans.ts";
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
): readonly CommitOutcome[] {
  // As in etcd: commits that write keys of several transactions go in Txns of their own.
  const alone = ({ writes }: TxCommit): boolean => writes.bans.length > 0;
  const together = commits.filter((commit) => !alone(commit));
  const outcomes = new Map<TxCommit, CommitOutcome>();
  for (const txn of [together, ...commits.filter(alone).map((commit) => [commit])]) {
    const good = txn.filter((commit) => guardsHold(shared, forgets, commit, epochVersion));
    const changes = good.flatMap((commit) => apply(shared, commit));
    if (good.length > 0) shared.publish(changes);
    for (const commit of txn) {
      const committed = good.includes(commit);
      outcomes.set(
        commit,
        committed ? { kind: "committed", revision: shared.revision } : conflictOf(shared, commit),
      );
    }
  }
  return commits.map((commit) => {
    const outcome = outcomes.get(commit);
    assert(outcome !== undefined, "every commit has its outcome");
    return outcome;
  });
}

function guardsHold(
  shared: SharedTally,
  forgets: ReadonlySet<TallyGuard> | undefined,
  { version, writes, removes = false, bansSeen = 0n, votesSeen = 0n }: TxCommit,
  epochVersion: bigint,
): boolean {
  const tx = shared.transactions.get(writes.txId);
  const guards: readonly (readonly [TallyGuard, boolean])[] = [
    ["epoch", (shared.config?.epochVersion ?? 0n) === epochVersion],
    ["status", (tx?.version ?? 0n) === version],
    ["decision", removes || tx !== undefined || !shared.tombstones.has(writes.txId)],
    ["decision", removes || writes.decision === null || (tx?.decision ?? null) === null],
    ["claim", removes || !needsNoClaim(writes) || (tx?.claim ?? null) === null],
    [
      "vote",
      writes.newVotes.every(
        ({ vote }) => tx?.votes.has(vote.nodeId) !== true || tx.version <= votesSeen,
      ),
    ],
    [
      "ban",
      guardedPeers(writes).every((peerId) => (shared.bans.get(peerId)?.version ?? 0n) <= bansSeen),
    ],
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
  for (const violation of writes.violations) {
    const key = violationKey(violation);
    tx.violations.set(key, violation);
    // One key, also when it was recorded before anybody voted.
    shared.strayViolations.delete(key);
    changes.push({ kind: "violation", violation });
  }
  for (const ban of writes.bans) {
    setBan(shared, ban);
    changes.push({ kind: "ban", peerId: ban.peerId, ban });
  }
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

import type { Evidence } from "../evidence/evidence.ts";
import type { Epoch, NodeId, PeerId, TxId, Value } from "../ids.ts";
import type { BanReason, EvidenceGrade, ViolationType } from "../evidence/violation.ts";
import type { VerifiedVote } from "../vote/verify.ts";
import type { SignedVote } from "../vote/vote.ts";
import type { TxStatus } from "./vote-fsm.ts";

/** Why a transaction ended without a submission. */
export type AbortReason = (typeof ABORT_REASONS)[number];

export const ABORT_REASONS = [
  "DOUBLE_VOTING",
  "MINORITY_VOTE",
  "SPLIT_VOTE",
  "QUORUM_UNREACHABLE",
  "SILENT_FAILURE",
] as const;

/** The decision record under `/transactions/{tx}`: all that the plain status word can't say. */
export interface TxRecord {
  readonly epoch: Epoch;
  /** Trustees of the epoch that were banned when it opened, and are not waited for while a verified ban says the same. */
  readonly excluded: readonly NodeId[];
  readonly openedAtMs: number;
  /** Null while too few have voted to start the clock. It informs: each process counts by its own clock. */
  readonly deadlineAtMs: number | null;
  /** The value that reached t; null while none has, and after an abort. */
  readonly value: Value | null;
  /** All expected trustees voted it: submittable without settling. */
  readonly unanimous: boolean;
  readonly thresholdAtMs: number | null;
  readonly reason: AbortReason | null;
  readonly offenders: readonly NodeId[];
  /** Who had not voted when the deadline was judged; null before. */
  readonly absent: readonly NodeId[] | null;
  readonly chain: { readonly txHash: string; readonly blockNumber: string } | null;
}

/** Everything recorded about one transaction at one revision. */
export interface TxSnapshot {
  readonly txId: TxId;
  readonly status: TxStatus | null;
  readonly record: TxRecord | null;
  /** At most one vote a trustee. Not verified; one that is genuine under the record's charter is never overwritten. */
  readonly votes: ReadonlyMap<NodeId, SignedVote>;
  /** Violations recorded in this transaction. */
  readonly violations: ReadonlyMap<NodeId, ReadonlySet<ViolationType>>;
  /** The value for which the submitter has claimed it, whatever the status says; null when it has not. */
  readonly claim: Value | null;
  /** The write-once decision; it stays when all else is purged, so that the id is never open again. */
  readonly decision: FinalDecision | null;
}

/** A claimed transaction is submitted, whatever somebody has written under its status since. */
export function withClaim<S extends Pick<TxSnapshot, "claim" | "status">>(snapshot: S): S {
  const { claim, status } = snapshot;
  return claim === null || status === "SUBMITTED" || status === "CONFIRMED"
    ? snapshot
    : { ...snapshot, status: "SUBMITTED" };
}

/** The value for which a commit claims its transaction; null when it is no claim. */
export function claimOf({ decision }: Pick<TxWrites, "decision">): Value | null {
  return decision?.kind === "SUBMIT" ? decision.value : null;
}

/** The snapshot after a commit. Violations are left to the caller, because some come without one. */
export function applyWrites(before: TxSnapshot, writes: TxWrites): TxSnapshot {
  const votes = new Map(before.votes);
  for (const vote of writes.newVotes) votes.set(vote.vote.nodeId, vote);
  return {
    ...before,
    status: writes.status,
    record: writes.record ?? before.record,
    votes,
    claim: before.claim ?? claimOf(writes),
    decision: before.decision ?? writes.decision,
  };
}

/** Whether a commit is void once its transaction is claimed: a second claim and any abort are. */
export function needsNoClaim(writes: Pick<TxWrites, "decision" | "status">): boolean {
  return claimOf(writes) !== null || writes.status === "ABORTED_BYZANTINE";
}

/** Moves a transaction and does nothing else: no vote is recorded, and nobody accused. */
export function statusWrites(
  txId: TxId,
  status: TxStatus,
  { record, decision }: Pick<TxWrites, "record" | "decision">,
): TxWrites {
  return {
    txId,
    newVotes: [],
    counts: new Map(),
    status,
    record,
    decision,
    violations: [],
    bans: [],
  };
}

export function emptySnapshot(txId: TxId): TxSnapshot {
  return {
    txId,
    status: null,
    record: null,
    votes: new Map(),
    violations: new Map(),
    claim: null,
    decision: null,
  };
}

/** Beside what the trustee has done already: somebody may vote twice and forge a signature in one transaction. */
export function addViolation(
  violations: Map<NodeId, Set<ViolationType>>,
  nodeId: NodeId,
  type: ViolationType,
): void {
  violations.set(nodeId, (violations.get(nodeId) ?? new Set()).add(type));
}

export interface Violation {
  readonly txId: TxId;
  readonly peerId: PeerId;
  readonly nodeId: NodeId;
  readonly type: ViolationType;
  readonly grade: EvidenceGrade;
  readonly evidence: Evidence;
  readonly detectedAtMs: number;
}

export interface Ban {
  readonly peerId: PeerId;
  readonly nodeId: NodeId;
  readonly reason: BanReason;
  readonly grade: EvidenceGrade;
  readonly bannedAtMs: number;
  readonly evidence: Evidence;
}

/** The write-once word on a transaction: whichever of the two is first stands for ever. */
export type FinalDecision =
  | { readonly kind: "SUBMIT"; readonly value: Value }
  | { readonly kind: "ABORT"; readonly reason: AbortReason };

/** One commit: all of it or nothing, against the snapshot it was decided on. */
export interface TxWrites {
  readonly txId: TxId;
  readonly newVotes: readonly VerifiedVote[];
  /** New totals of the values that `newVotes` touch. */
  readonly counts: ReadonlyMap<Value, number>;
  readonly status: TxStatus;
  /** Null when the stored record stays as it is. */
  readonly record: TxRecord | null;
  readonly decision: FinalDecision | null;
  readonly violations: readonly Violation[];
  readonly bans: readonly Ban[];
}

/**
 * Whose ban keys a commit is guarded by: it is void when its writer has not seen one of them. The voters that it records (bans are
 * linearizable), and those it bans for an OPINION: written over a PROOF that its writer has not heard of, the ban would end with the charter.
 */
export function guardedPeers(writes: Pick<TxWrites, "newVotes" | "bans">): readonly PeerId[] {
  const opinions = writes.bans.filter((ban) => ban.grade === "OPINION");
  return [...new Set([...writes.newVotes, ...opinions].map(({ peerId }) => peerId))];
}

/** Number of distinct recorded votes per value (I7). */
export function countVotes(votes: Iterable<Pick<SignedVote, "vote">>): Map<Value, number> {
  const counts = new Map<Value, number>();
  for (const { vote } of votes) counts.set(vote.value, (counts.get(vote.value) ?? 0) + 1);
  return counts;
}

/** Whether two records agree in all that a decision can change. */
export function sameRecord(a: TxRecord, b: TxRecord): boolean {
  const list = (x: readonly NodeId[] | null): string => (x === null ? "-" : x.join(","));
  return (
    a.value === b.value &&
    a.deadlineAtMs === b.deadlineAtMs &&
    a.unanimous === b.unanimous &&
    a.thresholdAtMs === b.thresholdAtMs &&
    a.reason === b.reason &&
    list(a.offenders) === list(b.offenders) &&
    list(a.absent) === list(b.absent)
  );
}

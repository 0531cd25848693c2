import type { Evidence } from "../evidence/evidence.ts";
import type { Epoch, NodeId, PeerId, TxId, Value } from "../ids.ts";
import type { BanReason, EvidenceGrade, ViolationType } from "../evidence/violation.ts";
import type { VerifiedVote } from "../vote/verify.ts";
import type { SignedVote } from "../vote/vote.ts";
import { Tally } from "./compact-tally.ts";
import type { TxStatus } from "./vote-fsm.ts";

/** Why an id ended without a submission. */
export type AbortReason = (typeof ABORT_REASONS)[number];

export const ABORT_REASONS = [
  "DOUBLE_VOTING",
  "MINORITY_VOTE",
  "SPLIT_VOTE",
  "QUORUM_UNREACHABLE",
  "SILENT_FAILURE",
] as const;

/**
 * The decision record, stored under `/transactions/{tx}`. It holds the details that the status
 * alone does not.
 */
export interface TxRecord {
  readonly epoch: Epoch;
  /**
   * Under rules version 3, the trustees that were banned while the id was lone. Their votes never
   * count on it. Under older versions, those that were banned when it opened. Their votes are not
   * awaited as long as a verified ban still applies.
   */
  readonly excluded: readonly NodeId[];
  readonly openedAtMs: number;
  /**
   * Null until enough trustees have voted to start the deadline. The deadline is not timed by this
   * value: each process times it on its own clock.
   */
  readonly deadlineAtMs: number | null;
  /** The value that reached the threshold. Null until a value does, and after an abort. */
  readonly value: Value | null;
  /**
   * True if all expected trustees voted for the value, so that it can be submitted without waiting
   * for dissent.
   */
  readonly unanimous: boolean;
  readonly thresholdAtMs: number | null;
  readonly reason: AbortReason | null;
  readonly offenders: readonly NodeId[];
  /**
   * The trustees that had not voted by the deadline. Null until the deadline's expiry is recorded.
   */
  readonly absent: readonly NodeId[] | null;
  readonly chain: { readonly txHash: string; readonly blockNumber: string } | null;
}

/** The record of an id that opens under this charter, before any rule is applied. */
export function firstRecord({ epoch }: { readonly epoch: Epoch }, openedAtMs: number): TxRecord {
  return {
    epoch,
    excluded: [],
    openedAtMs,
    deadlineAtMs: null,
    value: null,
    unanimous: false,
    thresholdAtMs: null,
    reason: null,
    offenders: [],
    absent: null,
    chain: null,
  };
}

/** Everything recorded about one id at one revision. */
export interface TxSnapshot {
  readonly txId: TxId;
  readonly status: TxStatus | null;
  readonly record: TxRecord | null;
  /**
   * At most one vote per trustee, not yet verified. A vote that is valid under the record's charter
   * is never overwritten. A holder of many ids should keep a `Tally`, which `decide` and
   * `applyWrites` need not copy.
   */
  readonly votes: ReadonlyMap<NodeId, SignedVote>;
  /** Violations recorded on this id. */
  readonly violations: ReadonlyMap<NodeId, ReadonlySet<ViolationType>>;
  /**
   * The value that was claimed for submission, regardless of the status. Null if there is none yet.
   */
  readonly claim: Value | null;
  /**
   * The write-once decision. It remains after all other data is purged, so that the id can never
   * reopen.
   */
  readonly decision: FinalDecision | null;
}

/**
 * Corrects a snapshot's status. Once a value is claimed for submission, the status is SUBMITTED or
 * CONFIRMED, even if the stored status was overwritten.
 */
export function withClaim<S extends Pick<TxSnapshot, "claim" | "status">>(snapshot: S): S {
  const { claim, status } = snapshot;
  return claim === null || status === "SUBMITTED" || status === "CONFIRMED"
    ? snapshot
    : { ...snapshot, status: "SUBMITTED" };
}

/**
 * The value that these writes commit to submitting on the chain. Null unless they contain a SUBMIT
 * decision.
 */
export function claimOf({ decision }: Pick<TxWrites, "decision">): Value | null {
  return decision?.kind === "SUBMIT" ? decision.value : null;
}

/**
 * The snapshot after a commit. The caller must add violations, because some are recorded outside
 * any commit.
 */
export function applyWrites(before: TxSnapshot, writes: TxWrites): TxSnapshot {
  return {
    ...before,
    status: writes.status,
    record: writes.record ?? before.record,
    votes: Tally.of(before.votes).withAll(writes.newVotes),
    claim: before.claim ?? claimOf(writes),
    decision: before.decision ?? writes.decision,
  };
}

/**
 * Whether these writes must be rejected if the id's value is already claimed for submission. That
 * applies to a second claim and to any abort.
 */
export function needsNoClaim(writes: Pick<TxWrites, "decision" | "status">): boolean {
  return claimOf(writes) !== null || writes.status === "ABORTED_BYZANTINE";
}

/**
 * A commit that changes only an id's status, record and decision. It records no votes, violations
 * or bans.
 */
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

/**
 * Adds to a trustee's violations on one id. There can be several, such as a double vote and a
 * forged signature.
 */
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

/** The write-once decision on an id. The first one written, SUBMIT or ABORT, is permanent. */
export type FinalDecision =
  | { readonly kind: "SUBMIT"; readonly value: Value }
  | { readonly kind: "ABORT"; readonly reason: AbortReason };

/**
 * The writes of one commit. They apply atomically, and only to the snapshot from which they were
 * decided.
 */
export interface TxWrites {
  readonly txId: TxId;
  readonly newVotes: readonly VerifiedVote[];
  /**
   * The updated number of votes for each value in `newVotes`, or in a stored vote that they
   * overwrite.
   */
  readonly counts: ReadonlyMap<Value, number>;
  readonly status: TxStatus;
  /** The new decision record, or null if the stored record is unchanged. */
  readonly record: TxRecord | null;
  readonly decision: FinalDecision | null;
  readonly violations: readonly Violation[];
  readonly bans: readonly Ban[];
}

/**
 * The peers whose ban keys a commit must check, so that it fails if one was banned without the
 * writer's knowledge. These are the voters of the new votes, and the peers that get a temporary
 * (OPINION) ban, which must not overwrite a permanent (PROOF) ban.
 */
export function guardedPeers(writes: Pick<TxWrites, "newVotes" | "bans">): readonly PeerId[] {
  const opinions = writes.bans.filter((ban) => ban.grade === "OPINION");
  return [...new Set([...writes.newVotes, ...opinions].map(({ peerId }) => peerId))];
}

/** Number of distinct recorded votes per value. */
export function countVotes(votes: Iterable<Pick<SignedVote, "vote">>): Map<Value, number> {
  const counts = new Map<Value, number>();
  // Count each run of equal values first, because a map is slow with bigint keys.
  let value: Value | null = null;
  let run = 0;
  for (const { vote } of votes) {
    if (vote.value !== value) {
      if (value !== null) counts.set(value, run);
      value = vote.value;
      run = counts.get(value) ?? 0;
    }
    run++;
  }
  return value === null ? counts : counts.set(value, run);
}

/** Whether two records are equal in every field that `decide` can change. */
export function sameRecord(a: TxRecord, b: TxRecord): boolean {
  const list = (x: readonly NodeId[] | null): string => (x === null ? "-" : x.join(","));
  return (
    a.value === b.value &&
    a.deadlineAtMs === b.deadlineAtMs &&
    a.unanimous === b.unanimous &&
    a.thresholdAtMs === b.thresholdAtMs &&
    a.reason === b.reason &&
    list(a.excluded) === list(b.excluded) &&
    list(a.offenders) === list(b.offenders) &&
    list(a.absent) === list(b.absent)
  );
}

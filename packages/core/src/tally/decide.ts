import type { Charter, Trustee } from "../charter/charter.ts";
import { hasClock, withDeadline } from "./clock.ts";
import { Tally } from "./compact-tally.ts";
import {
  convictsMinority,
  doubleVotingEvidence,
  type Evidence,
  minorityEvidence,
} from "../evidence/evidence.ts";
import { applyExclusions, excludedBy, excludesFromLoneIds } from "./exclusion.ts";
import type { PeerId, Value } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { assert } from "../result.ts";
import { isArchived } from "./retention.ts";
import { judgeSilence } from "./silence.ts";
import { isGenuine, isSameVote } from "../vote/stored-votes.ts";
import {
  type AbortReason,
  addViolation,
  type Ban,
  firstRecord,
  sameRecord,
  type TxRecord,
  type TxSnapshot,
  type TxWrites,
  withClaim,
} from "./tally.ts";
import { type EvidenceGrade, gradeOf, outweighs } from "../evidence/violation.ts";
import type { VerifiedVote, Verify } from "../vote/verify.ts";
import type { SignedVote } from "../vote/vote.ts";
import { isSettled, transition, type TxStatus, type VoteEvent } from "./vote-fsm.ts";
import type { Draft } from "./draft.ts";

export interface DecideInput {
  /** Verified votes for this id, in any order, repetitions allowed. */
  readonly votes: readonly VerifiedVote[];
  readonly nowMs: number;
  /**
   * True if the id's deadline has passed, so that `decide` should record which trustees failed to
   * vote.
   */
  readonly deadlinePassed: boolean;
  /** True if, as far as this node knows, the tally was unwritable for part of the id's lifetime. */
  readonly storeTrouble?: boolean;
}

export interface DecideContext {
  /** The charter of the id's epoch. */
  readonly set: Charter;
  /**
   * The banned peers, with the grade of each ban. Include only bans whose evidence the caller has
   * verified.
   */
  readonly bans: ReadonlyMap<PeerId, EvidenceGrade>;
  readonly verify: Verify;
  /**
   * A tracing hook that is called as each step ends, because this module has no clock. It must not
   * throw or change any state.
   */
  readonly onStep?: ((step: DecideStep) => void) | undefined;
}

/**
 * The steps of a decision, in order: record the votes, look for a value with t votes, look for
 * dissent, and update the status.
 */
export type DecideStep = "count" | "threshold" | "byzantine" | "aggregate";

/**
 * Why the rules refuse a vote. The API's table of refusals has a row for each name.
 *
 * EQUIVOCATION: a different value from the same trustee is recorded, and the two votes are the
 * proof.
 *
 * ARCHIVED: the id was decided long ago, and can no longer change.
 */
export type RefusedByRules =
  "EQUIVOCATION" | "BANNED" | "WRONG_EPOCH" | "UNKNOWN_TRUSTEE" | "ARCHIVED";

/**
 * The outcome of one vote. DUPLICATE means that the same value from the same trustee is already
 * recorded.
 */
export interface VoteOutcome {
  readonly kind: "RECORDED" | "DUPLICATE" | RefusedByRules;
}

export interface Decision {
  /** The outcome of each input vote, in order. */
  readonly outcomes: readonly VoteOutcome[];
  /** The writes to commit atomically. Null if nothing changes. */
  readonly writes: TxWrites | null;
  /**
   * True if not all evidence fits in one commit. Call `decide` again after committing these writes.
   */
  readonly more: boolean;
  /**
   * True if trustees missed the deadline but none is blamed, because too many were absent or the
   * tally store was unwritable.
   */
  readonly outage: boolean;
}

/**
 * Applies the voting rules to one id, and returns the writes of a single commit. It judges all
 * stored and new votes together, so their order of arrival matters only for which trustees are
 * excluded (rule 7). It is pure, so the same input gives the same decision on every node. It is
 * idempotent: votes that are already recorded change nothing.
 */
export function decide(stored: TxSnapshot, input: DecideInput, context: DecideContext): Decision {
  const snapshot = withClaim(stored);
  const { set, bans, verify, onStep } = context;
  const { nowMs, deadlinePassed, storeTrouble = false } = input;
  assert(
    snapshot.record === null || snapshot.record.epoch === set.epoch,
    "the set is the transaction's",
  );
  if (isArchived(snapshot)) {
    // An archived id's votes are purged, so it cannot be judged: a late vote would look like the
    // first, and all other trustees would look silent.
    const outcomes = input.votes.map(() => ({ kind: "ARCHIVED" }) as const);
    return { outcomes, writes: null, outage: false, more: false };
  }
  const votesBefore = standingVotes(snapshot, input, context);
  const draft: Draft = {
    txId: snapshot.txId,
    snapshot,
    set,
    bans,
    verify,
    nowMs,
    deadlinePassed,
    storeTrouble,
    excluded: excludedBy(snapshot.record, set),
    votes: votesBefore,
    newVotes: [],
    violations: [],
    guilty: new Map([...snapshot.violations].map(([node, types]) => [node, new Set(types)])),
  };
  const outcomes = input.votes.map((vote) => takeVote(vote, draft));
  // Ignore an id that was opened without any valid vote. Otherwise its deadline could abort it
  // before any trustee had voted.
  if (draft.votes.size === 0) return { outcomes, writes: null, outage: false, more: false };
  onStep?.("count");
  const counted = applyExclusions(draft, votesBefore);
  const opened = withDeadline(recordOf(counted), counted, set, nowMs);
  const effective = effectiveVotes(counted);
  const winner = winningValue(counted, effective);
  onStep?.("threshold");
  const more = judgeMinority(counted, effective, winner);
  onStep?.("byzantine");

  const verdict = nextStatus(counted, opened, effective, winner);
  onStep?.("aggregate");
  if (verdict === null) return { outcomes, writes: null, outage: false, more: false };
  const silence = judgeSilence(counted, opened, deadlinePassed && hasClock(counted, set, verify));
  draft.violations.push(...silence.violations);

  const { status } = verdict;
  const { outage } = silence;
  const record = { ...nextRecord(counted, opened, effective, verdict), absent: silence.absent };
  const recordChanged = snapshot.record === null || !sameRecord(record, snapshot.record);
  const changed =
    draft.newVotes.length > 0 ||
    draft.violations.length > 0 ||
    // Compare with the stored status, so that it is corrected if it contradicts a result that is
    // already claimed.
    status !== stored.status ||
    recordChanged;
  if (!changed) return { outcomes, writes: null, outage, more: false };
  const abortedNow = status === "ABORTED_BYZANTINE" && snapshot.status !== "ABORTED_BYZANTINE";
  const writes: TxWrites = {
    txId: snapshot.txId,
    newVotes: draft.newVotes,
    counts: changedCounts(draft),
    status,
    record: recordChanged ? record : null,
    decision:
      abortedNow && record.reason !== null ? { kind: "ABORT", reason: record.reason } : null,
    violations: draft.violations,
    bans: bansFor(draft),
  };
  checkWrites(draft, writes);
  return { outcomes, writes, outage, more };
}

function takeVote(vote: VerifiedVote, draft: Draft): VoteOutcome {
  const { set, bans } = draft;
  const { txId, nodeId, value, charter } = vote.vote;
  assert(txId === draft.txId, "a vote is judged in its own transaction");
  const member = set.byNodeId.get(nodeId);
  const recorded = draft.votes.get(nodeId);
  // Compare the keys too. A node id that got a new key in another epoch is a different signer.
  if (recorded !== undefined && member?.peerId === vote.peerId && recorded.vote.value !== value) {
    // Accuse even across epochs, because an honest node signs only one value per id. Also accuse a
    // trustee that is already banned, which upgrades an OPINION ban to PROOF.
    accuse(draft, { nodeId, peerId: vote.peerId }, doubleVotingEvidence(recorded, vote));
    return { kind: "EQUIVOCATION" };
  }
  // Compare fingerprints, because competing charters can have the same epoch.
  if (charter !== set.fingerprint) return { kind: "WRONG_EPOCH" };
  if (member === undefined) return { kind: "UNKNOWN_TRUSTEE" };
  if (recorded !== undefined) return { kind: "DUPLICATE" };
  if (bans.has(vote.peerId) || draft.excluded.includes(nodeId)) return { kind: "BANNED" };
  draft.votes = draft.votes.with(vote);
  draft.newVotes.push(vote);
  return { kind: "RECORDED" };
}

/**
 * Selects the stored votes that count. Any other vote is treated as absent, and its trustee's real
 * vote overwrites it. Signatures are verified only if a forgery could cause an accusation or an
 * abort, or block a real vote. While all votes agree, that work is left to the submitter, which
 * verifies them before anything reaches the chain.
 */
function standingVotes(
  snapshot: TxSnapshot,
  input: DecideInput,
  { set, verify }: DecideContext,
): Tally {
  const votes = Tally.of(snapshot.votes);
  const differs = (one: VerifiedVote): boolean => {
    const { nodeId, value } = one.vote;
    const stored = votes.get(nodeId);
    return votes.countOf(value) < votes.size || (stored !== undefined && !isSameVote(stored, one));
  };
  const isInDoubt =
    !votes.isUniform ||
    input.votes.some(differs) ||
    (input.deadlinePassed && snapshot.status === "COLLECTING");
  return votes.filter((stored, key) => {
    const { nodeId, txId, charter } = stored.vote;
    const isInPlace = nodeId === key && txId === snapshot.txId && charter === set.fingerprint;
    return isInPlace && set.byNodeId.has(key) && (!isInDoubt || isGenuine(stored, set, verify));
  });
}

function accuse(
  draft: Draft,
  { nodeId, peerId }: Pick<Trustee, "nodeId" | "peerId">,
  evidence: Evidence,
): void {
  const { txId, guilty, nowMs: detectedAtMs } = draft;
  const { type } = evidence;
  if (guilty.get(nodeId)?.has(type) === true) return;
  addViolation(guilty, nodeId, type);
  const grade = gradeOf(type);
  draft.violations.push({ txId, peerId, nodeId, type, grade, evidence, detectedAtMs });
}

/** The id's stored or first record, with the trustees that are now excluded. */
function recordOf({ snapshot, set, bans, nowMs, excluded }: Draft): TxRecord {
  if (excludesFromLoneIds(set))
    return { ...(snapshot.record ?? firstRecord(set, nowMs)), excluded };
  if (snapshot.record !== null) return snapshot.record;
  const banned = set.trustees.filter((t) => bans.has(t.peerId)).map((t) => t.nodeId);
  return { ...firstRecord(set, nowMs), excluded: banned };
}

/**
 * The votes that count towards the threshold. Neither vote of a trustee that voted twice counts.
 */
function effectiveVotes({ votes, guilty }: Draft): Tally {
  if (guilty.size === 0) return votes;
  return votes.filter((_, nodeId) => guilty.get(nodeId)?.has("DOUBLE_VOTING") !== true);
}

type Winner =
  | { readonly kind: "none" }
  | { readonly kind: "one"; readonly value: Value }
  /**
   * Several values have reached the threshold, which is possible only if it is at most half of the
   * trustees.
   */
  | { readonly kind: "several" };

function winningValue({ snapshot, set }: Draft, effective: Tally): Winner {
  // A submitted value remains the winner, even if its voters are later found to be Byzantine.
  const submitted = snapshot.status === "SUBMITTED" || snapshot.status === "CONFIRMED";
  const value = snapshot.record?.value ?? null;
  if (submitted && value !== null) return { kind: "one", value };
  const winners = [...effective.counts()].filter(([, count]) => count >= set.threshold);
  const first = winners[0];
  if (first === undefined) return { kind: "none" };
  return winners.length === 1 ? { kind: "one", value: first[0] } : { kind: "several" };
}

/**
 * If t is a majority, accuses each trustee that voted against the value with t votes, whichever
 * vote came first.
 * @returns whether some dissenters are left for the next commit
 */
function judgeMinority(draft: Draft, effective: Tally, winner: Winner): boolean {
  const { set } = draft;
  if (winner.kind !== "one" || !convictsMinority(set)) return false;
  if (effective.countOf(winner.value) === effective.size) return false;
  const votes = [...effective.values()];
  const dissenters = votes.filter((v) => v.vote.value !== winner.value);
  const unjudged = dissenters.filter(
    (v) => draft.guilty.get(v.vote.nodeId)?.has("MINORITY_VOTE") !== true,
  );
  if (unjudged.length === 0) return false;
  const majority = votes.filter((v) => v.vote.value === winner.value);
  // A double vote found after submission may have left fewer than t majority votes. A minority vote
  // can then no longer be proven.
  if (majority.length < set.threshold) return false;
  const room = Math.max(1, Math.floor(LIMITS.evidenceVotesPerCommitMax / (2 * set.threshold)));
  for (const dissent of unjudged.slice(0, room)) {
    const trustee = set.byNodeId.get(dissent.vote.nodeId);
    assert(trustee !== undefined, "recorded votes are by trustees");
    accuse(draft, trustee, minorityEvidence(dissent, majority, set));
  }
  return unjudged.length > room;
}

interface Verdict {
  readonly status: TxStatus;
  readonly value: Value | null;
  readonly abort: AbortReason | null;
}

/** @returns null when the id has not opened */
function nextStatus(
  draft: Draft,
  record: TxRecord,
  effective: Tally,
  winner: Winner,
): Verdict | null {
  const { snapshot, set, verify } = draft;
  const opened =
    draft.newVotes.length > 0 ? transition(snapshot.status, "VoteReceived") : snapshot.status;
  if (opened === null) return null;
  let status = opened;
  const abort = (reason: AbortReason, event: VoteEvent): Verdict => ({
    status: transition(status, event),
    value: null,
    abort: reason,
  });
  if (isSettled(status)) return { status, value: record.value, abort: record.reason };
  if (set.rules.policy === "strict-abort") {
    const crimes = new Set([...draft.guilty.values()].flatMap((types) => [...types]));
    if (crimes.has("DOUBLE_VOTING")) return abort("DOUBLE_VOTING", "ByzantineDetected");
    const isDisputed =
      winner.kind === "one" &&
      !convictsMinority(set) &&
      effective.countOf(winner.value) < effective.size;
    if (crimes.has("MINORITY_VOTE") || isDisputed)
      return abort("MINORITY_VOTE", "ByzantineDetected");
  }
  if (winner.kind === "several") return abort("SPLIT_VOTE", "QuorumImpossible");
  if (winner.kind === "one") {
    if (status === "COLLECTING") status = transition(status, "ThresholdReached");
    return { status, value: winner.value, abort: null };
  }
  const hopeless = unreachable(draft, effective);
  const mayEnd = (): boolean => hasClock(draft, set, verify);
  if (hopeless !== null && mayEnd()) return abort(hopeless, "QuorumImpossible");
  // The status says THRESHOLD_REACHED, but no value has t votes: a double voter's vote was
  // discounted, or the status was forged.
  if (status === "THRESHOLD_REACHED") status = transition(status, "ThresholdLost");
  if (draft.deadlinePassed && mayEnd()) return abort("SILENT_FAILURE", "DeadlinePassed");
  return { status, value: null, abort: null };
}

/**
 * Rule 4: returns an abort reason if no value can reach t, even if all remaining trustees voted for
 * it.
 */
function unreachable({ set, bans, excluded, votes }: Draft, effective: Tally): AbortReason | null {
  const isBarred = (t: Trustee): boolean =>
    (bans.has(t.peerId) || excluded.includes(t.nodeId)) && !votes.has(t.nodeId);
  const pending = set.trustees.length - votes.size - set.trustees.filter(isBarred).length;
  const counts = effective.counts();
  const best = Math.max(0, ...counts.values());
  if (best + pending >= set.threshold) return null;
  return counts.size > 1 ? "SPLIT_VOTE" : "QUORUM_UNREACHABLE";
}

function nextRecord(draft: Draft, before: TxRecord, effective: Tally, verdict: Verdict): TxRecord {
  const { set, bans, nowMs } = draft;
  const offenders = [...draft.guilty]
    .filter(([, types]) => types.has("DOUBLE_VOTING") || types.has("MINORITY_VOTE"))
    .map(([node]) => node)
    // Keep only the charter's trustees. Forged violations could name any number of nodes, and
    // readers reject a list of offenders that is too long.
    .filter((node) => set.byNodeId.has(node))
    .sort();
  const reached = verdict.value !== null;
  const isLeftOut = (t: Trustee): boolean =>
    before.excluded.includes(t.nodeId) && (excludesFromLoneIds(set) || bans.has(t.peerId));
  const expected = set.trustees.filter((t) => !isLeftOut(t));
  const unanimous =
    reached &&
    offenders.length === 0 &&
    effective.size >= expected.length &&
    expected.every((t) => draft.votes.get(t.nodeId)?.vote.value === verdict.value);
  const thresholdAtMs = reached ? (before.thresholdAtMs ?? nowMs) : null;
  const { value, abort: reason } = verdict;
  return { ...before, value, unanimous, thresholdAtMs, reason, offenders };
}

function changedCounts(draft: Draft): ReadonlyMap<Value, number> {
  const { votes, newVotes } = draft;
  const counts = votes.counts();
  for (const value of counts.keys())
    if (!newVotes.some(({ vote }) => vote.value === value)) counts.delete(value);
  for (const { vote } of overwrittenVotes(draft)) counts.set(vote.value, votes.countOf(vote.value));
  return counts;
}

/** The stored votes that the new votes replace. */
function overwrittenVotes({ snapshot, votes, newVotes }: Draft): readonly SignedVote[] {
  // A new vote can only replace a stored vote that does not count.
  if (votes.size === snapshot.votes.size + newVotes.length) return [];
  return newVotes.flatMap(({ vote }) => snapshot.votes.get(vote.nodeId) ?? []);
}

/** The bans that this commit adds: at most one per peer, for its strongest violation. */
function bansFor({ violations, bans }: Draft): readonly Ban[] {
  const result = new Map<PeerId, Ban>();
  for (const v of violations) {
    if (v.type === "SILENT_FAILURE") continue;
    const before = result.get(v.peerId)?.grade ?? bans.get(v.peerId);
    if (!outweighs(v.grade, before)) continue;
    result.set(v.peerId, {
      peerId: v.peerId,
      nodeId: v.nodeId,
      reason: v.type,
      grade: v.grade,
      bannedAtMs: v.detectedAtMs,
      evidence: v.evidence,
    });
  }
  return [...result.values()];
}

/** Asserts the invariants of a commit, as a safeguard against a bug in the rules. */
function checkWrites(draft: Draft, writes: TxWrites): void {
  const { snapshot, set, verify } = draft;
  for (const old of overwrittenVotes(draft))
    assert(!isGenuine(old, set, verify), "a genuine vote is never overwritten");
  for (const [value, count] of writes.counts) {
    const votes = draft.votes.since(0).filter((v) => v.vote.value === value).length;
    assert(count === votes, "a counter is the number of distinct votes");
  }
  for (const ban of writes.bans)
    assert(
      writes.violations.some((v) => v.peerId === ban.peerId && v.type === ban.reason),
      "no ban without its violation in the same commit",
    );
  if (isSettled(snapshot.status))
    assert(writes.status === snapshot.status, "a settled outcome never changes");
}

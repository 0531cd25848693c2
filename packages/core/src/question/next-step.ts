// When a node votes. A vote is binding and can get its author banned, so the nodes first compare their
// values by pre-votes. A node votes only once it knows that t trustees will vote for the same value.
//
//   t trustees have the value ─► no hold ─► pause ─► settle window ─► ready ─► t are ready ─► vote
//   all trustees have the value ──────────────────────────────────────────────────────────────► vote

import type { Value } from "../ids.ts";
import { votersForClock } from "../tally/clock.ts";
import { earlyVoters, hasUnseenVote, mayVoteBeside, possibleVoters } from "./early-vote.ts";
import type { AttemptFacts, QuestionFacts } from "./facts.ts";
import { pauseEndMs, withReturn } from "./pause.ts";
import { holdersOf, type Question } from "./question.ts";
import { isSupporter, type Standing, standingsOf } from "./standings.ts";
import { lackOfSupport, type Wait, waitFor } from "./wait.ts";

export type Step =
  /** Vote on the current attempt, provided that no attempt has a record. */
  | { readonly kind: "vote"; readonly value: Value }
  /** Store this question, and take its next step. */
  | { readonly kind: "store"; readonly question: Question }
  /** Nothing is due until the facts change, or `reviewInMs` has passed. */
  | { readonly kind: "wait"; readonly wait: Wait; readonly reviewInMs: number | null };

/**
 * The minimum settle window while an announced vote is not in the tally, in ms. The wait is bounded,
 * because the vote may be lost or invented.
 */
const UNSEEN_VOTE_MS = 10_000;
/** The same, while a connected trustee's pre-votes are still being fetched. It may never send them. */
const CATCHING_UP_MS = 3_000;

interface Review {
  readonly question: Question;
  readonly facts: QuestionFacts;
  readonly standings: readonly Standing[];
  readonly settledMs: number;
}

/**
 * Decides what an open question does on its current attempt, which is the only one that it ever votes
 * on. `advanceQuestion` must have nothing left to change. The first line that matches decides.
 * @param settledMs for how long its value has had the wait `settling` without a break
 */
export function nextStep(question: Question, facts: QuestionFacts, settledMs: number): Step {
  const { attempt } = facts;
  const { ownVote } = attempt;
  const standings = standingsOf(question, facts);
  const review = { question, facts, standings, settledMs };
  const value = ownVote?.value ?? question.value;

  if (attempt.isAborted || attempt.isAbortFinal)
    return waiting(waitFor("abort", [], attempt.endsAtMs));
  const isVoteDue = ownVote?.isInTally !== true;
  if (isVoteDue && votesAtOnce(review)) return voting(value, review);

  const decided = decidedValue(attempt);
  if (decided !== null) {
    // A vote against t others can't stop a claimed result, and would get this trustee banned.
    const joins = decided === value && isVoteDue && facts.canSign;
    return joins ? voting(value, review) : waiting(waitFor("chain"));
  }

  if (isVoteDue && value === question.value && isUnanimous(review)) return voting(value, review);
  // The others count a vote as readiness, but only if they can see it.
  const isCommitted = question.isReady || (value === question.value && !isVoteDue);
  return isCommitted ? towardsVote(review) : towardsReadiness(review);
}

/**
 * Release 0.7.0 hears only votes, so beside it a node votes on attempt 1 without comparing. A held
 * question gets that vote only as dissent, when another value has votes.
 */
function votesAtOnce({ question, facts: { trustees, attempt } }: Review): boolean {
  const isMixed = trustees.some(({ runsOldRelease }) => runsOldRelease);
  if (!isMixed || question.attempt > 1 || attempt.claim !== null) return false;
  const isContested = attempt.votes.values().some((voted) => voted !== question.value);
  return isContested || holdersOf(question).length === 0;
}

function towardsReadiness(review: Review): Step {
  const { question, facts, standings } = review;
  const lack = lackOfSupport(question, facts, standings);
  const holders = holdersOf(question);
  const isSplit = lack?.kind === "correction" || lack?.kind === "agreement";
  if (holders.length > 0 && !isSplit)
    return waiting({ kind: "hold", trustees: holders, untilMs: null });
  if (lack !== null) return waiting(lack);
  if (!facts.canSign) return waiting(ownObstacle(review));

  const endMs = pauseEndMs(question, facts);
  if (endMs !== null) {
    const resumed = withReturn(question, standings);
    if (resumed !== null) return { kind: "store", question: resumed };
    return waiting(waitFor("pause", [], endMs), endMs - facts.nowMs);
  }
  return settling(review) ?? { kind: "store", question: { ...question, isReady: true } };
}

function towardsVote(review: Review): Step {
  const { question, facts, standings } = review;
  const { ownVote, endsAtMs } = facts.attempt;
  const committed = standings.filter((one) => willVote(one, question));
  if (committed.length < facts.charter.threshold) return waiting(lackOfVoters(review, committed));

  // A vote that the tally lacks is repeated only here, because the others may have corrected their
  // values while this node was down.
  const value = ownVote?.value ?? question.value;
  const isVoteDue = ownVote?.isInTally !== true;
  const early = earlyVoters(question, facts, standings);
  const hasPlace = early.length === 0 || mayVoteBeside(question, facts, standings);
  if (isVoteDue && value === question.value && hasPlace) return voting(value, review);
  if (isVoteDue && value !== question.value && needsLostVote(review))
    return settling(review) ?? voting(value, review);
  if (early.length > 0) return waiting(waitFor("timeout", early, endsAtMs));
  const due = committed.filter(({ vote }) => vote === null);
  return waiting(waitFor("votes", due, endsAtMs));
}

/** Whether the attempt could never end without this trustee's lost vote for an earlier value. */
function needsLostVote({ question, facts, standings }: Review): boolean {
  const { votes, charter } = facts.attempt;
  const voters = possibleVoters(question, facts, standings);
  return votes.size < votersForClock(charter) && voters.length < charter.threshold;
}

/** Waits for dissent and for votes that are on their way. Null once that window has passed. */
function settling({ question, facts, standings, settledMs }: Review): Step | null {
  const isVoteUnseen = standings.some((one) => hasUnseenVote(question, facts, one));
  const isCatchingUp = facts.trustees.some((trustee) => trustee.isCatchingUp);
  const windowMs = Math.max(
    facts.charter.rules.settleMs,
    isVoteUnseen ? UNSEEN_VOTE_MS : 0,
    isCatchingUp ? CATCHING_UP_MS : 0,
  );
  const leftMs = windowMs - settledMs;
  return leftMs > 0 ? waiting(waitFor("settling", [], facts.nowMs + leftMs), leftMs) : null;
}

/** Whether the trustee has voted for the value on the current attempt, or is ready and online. */
function willVote(standing: Standing, { value, attempt }: Question): boolean {
  const { trustee, preVote, vote } = standing;
  if (vote === value) return isKnownNow(standing) && isSupporter(standing);
  const isReady =
    trustee.runsOldRelease || (preVote?.isReady === true && preVote.attempt === attempt);
  return isReady && trustee.isOnline && isSupporter(standing);
}

/** Without its pre-vote, an offline trustee may have corrected the value for which it has voted. */
function isKnownNow({ trustee, preVote }: Standing): boolean {
  return preVote !== null || trustee.isOnline;
}

function lackOfVoters(
  { question, facts, standings }: Review,
  committed: readonly Standing[],
): Wait {
  const lack = lackOfSupport(question, facts, standings);
  if (lack !== null) return lack;
  const missing = standings.filter((one) => isSupporter(one) && !committed.includes(one));
  const offline = missing.filter(({ trustee }) => !trustee.isOnline);
  const online = missing.filter(({ trustee }) => trustee.isOnline);
  const areEnough = committed.length + online.length >= facts.charter.threshold;
  return areEnough ? waitFor("readiness", online) : waitFor("connection", offline);
}

/** With every trustee's value known and equal, there is no dissent to wait for. */
function isUnanimous({ question, facts, standings }: Review): boolean {
  const agrees = (one: Standing): boolean => {
    const { vote, trustee, preVote } = one;
    const canVote = vote === null ? trustee.isOnline : vote === question.value && isKnownNow(one);
    const isInStep = (preVote?.attempt ?? 1) === 1 && !hasUnseenVote(question, facts, one);
    return isSupporter(one) && canVote && isInStep;
  };
  return (
    question.attempt === 1 &&
    question.dissent.length === 0 &&
    standings.every((one) => agrees(one) || one.trustee.isBanned) &&
    standings.filter(agrees).length >= facts.charter.threshold
  );
}

/** The value that is claimed or has t votes, or null. */
function decidedValue({ claim, votes, charter }: AttemptFacts): Value | null {
  if (claim !== null || votes.size < charter.threshold) return claim;
  const groups = Map.groupBy(votes.values(), (value) => value);
  return groups.values().find(({ length }) => length >= charter.threshold)?.[0] ?? null;
}

function voting(value: Value, review: Review): Step {
  return review.facts.canSign ? { kind: "vote", value } : waiting(ownObstacle(review));
}

function ownObstacle({ facts, standings }: Review): Wait {
  const own = standings.filter(({ trustee }) => trustee.nodeId === facts.self && trustee.isBanned);
  return own.length > 0 ? waitFor("ban", own) : waitFor("ownNode");
}

function waiting(wait: Wait, reviewInMs: number | null = null): Step {
  return { kind: "wait", wait, reviewInMs };
}

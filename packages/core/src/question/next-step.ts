// When a node votes. A vote is binding and can get its author banned, so the nodes first compare their
// values by pre-votes. A node votes only once it knows that t trustees will vote for the same value.
//
//   t trustees have the value ─► no hold ─► pause ─► settle window ─► ready ─► t are ready ─► vote
//   all trustees have the value ──────────────────────────────────────────────────────────────► vote

import type { Value } from "../ids.ts";
import { earlyVoters, mayVoteBeside } from "./early-vote.ts";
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
  const { attempt, trustees } = facts;
  const { ownVote } = attempt;
  const standings = standingsOf(question, facts);
  const review = { question, facts, standings, settledMs };
  const value = ownVote?.value ?? question.value;

  if (attempt.isAborted || attempt.isAbortFinal)
    return waiting(waitFor("abort", [], attempt.endsAtMs));
  // Release 0.7.0 hears only votes, so it would not see this trustee's dissent otherwise.
  const isMixed = question.attempt === 1 && trustees.some(({ runsOldRelease }) => runsOldRelease);
  const isVoteDue = ownVote?.isInTally !== true;
  if (isMixed && isVoteDue && attempt.claim === null) return voting(value, review);

  const decided = decidedValue(attempt);
  // A vote against t others can't stop a claimed result, and would get this trustee banned.
  const isDone = decided !== value || !isVoteDue || !facts.canSign;
  if (decided !== null) return isDone ? waiting(waitFor("chain")) : voting(value, review);

  const early = earlyVoters(question, facts, standings);
  const isUncontested = early.length === 0 && value === question.value;
  if (isVoteDue && isUncontested && isUnanimous(review)) return voting(value, review);
  const isCommitted = question.isReady || ownVote?.value === question.value;
  return isCommitted ? towardsVote(review, early) : towardsReadiness(review);
}

function towardsReadiness(review: Review): Step {
  const { question, facts, standings, settledMs } = review;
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
  const leftMs = facts.charter.rules.settleMs - settledMs;
  if (leftMs > 0) return waiting(waitFor("settling", [], facts.nowMs + leftMs), leftMs);
  return { kind: "store", question: { ...question, isReady: true } };
}

function towardsVote(review: Review, early: readonly Standing[]): Step {
  const { question, facts, standings } = review;
  const { value } = question;
  const { ownVote, endsAtMs } = facts.attempt;
  const committed = standings.filter((one) => willVote(one, question));
  if (committed.length < facts.charter.threshold) return waiting(lackOfVoters(review, committed));

  if (early.length > 0) {
    // An own vote for an earlier value is repeated only if the others know that they must spare it.
    const isKnown = early.some(({ trustee }) => trustee.nodeId === facts.self);
    const isDue = ownVote === null || (!ownVote.isInTally && (isKnown || ownVote.value === value));
    if (isDue && mayVoteBeside(question, facts, standings, early))
      return voting(ownVote?.value ?? value, review);
    return waiting(waitFor("timeout", early, endsAtMs));
  }
  // A vote that the tally lacks is repeated only here, because the others may have corrected their
  // values while this node was down.
  if (ownVote === null || (!ownVote.isInTally && ownVote.value === value))
    return voting(value, review);
  const due = committed.filter(({ vote }) => vote === null);
  return waiting(waitFor("votes", due, endsAtMs));
}

/** Whether the trustee has voted for the value on the current attempt, or is ready and online. */
function willVote(standing: Standing, { value, attempt }: Question): boolean {
  const { trustee, preVote, vote } = standing;
  if (vote === value) return !trustee.isBanned;
  const isReady =
    trustee.runsOldRelease || (preVote?.isReady === true && preVote.attempt === attempt);
  return isReady && trustee.isOnline && isSupporter(standing);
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
    const isPresent = one.vote === question.value || one.trustee.isOnline;
    return isSupporter(one) && isPresent && (one.preVote?.attempt ?? 1) === 1;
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

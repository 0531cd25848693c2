// A backend's requests: to give or correct a value, to confirm it, and to withdraw it. Each returns
// the question itself if nothing changes.

import type { NodeId, QuestionName, Value } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { err, ok, type Result } from "../result.ts";
import { changed, isOpenQuestion, type Question, stateOf } from "./question.ts";

export interface QuestionRequest {
  readonly name: QuestionName;
  /** It must fit the cluster's width. */
  readonly value: Value;
  /** The value that this one corrects. Naming it keeps a repeated old request from undoing that. */
  readonly replaces?: Value | undefined;
}

/** What a node knows about the name that is asked. */
export interface AskContext {
  readonly nowMs: number;
  readonly expireAfterMs: number;
  /** The trustees that are outliers now. */
  readonly outliers: readonly NodeId[];
  /** This trustee's binding vote on an attempt, or null. */
  readonly voteOn: (attempt: number) => Value | null;
  readonly isAbortFinal: (attempt: number) => boolean;
}

/** This trustee has given, or voted for, another value, and the request does not replace that one. */
export interface AskRefusal {
  readonly kind: "VALUE_GIVEN";
  readonly value: Value;
}

/** Gives a value. Idempotent, but a repeat resumes a question that was withdrawn or has expired. */
export function askQuestion(
  stored: Question | undefined,
  request: QuestionRequest,
  context: AskContext,
): Result<Question, AskRefusal> {
  if (stored === undefined) return askFirst(request, context);
  const { value, replaces } = request;
  const { nowMs, expireAfterMs } = context;
  if (value !== stored.value && replaces !== stored.value)
    return err({ kind: "VALUE_GIVEN", value: stored.value });
  const question = value === stored.value ? stored : correct(stored, value, context);

  const state = stateOf(question);
  const isOverdue = isOpenQuestion(question) && nowMs >= question.expiresAtMs;
  if (state !== "withdrawn" && state !== "expired" && !isOverdue) return ok(question);
  return ok(changed(question, { stopped: null, expiresAtMs: nowMs + expireAfterMs }, nowMs));
}

function correct(stored: Question, value: Value, context: AskContext): Question {
  const question = withValue(stored, value, context.voteOn(attemptIn(stored)), context.nowMs);
  // After the loss of its file, the question may not have reached the attempts that have its votes.
  const votedOn = ownVotes(context).findLastIndex((voted) => voted !== null) + 1;
  return { ...question, correctedOn: Math.max(question.correctedOn, stored.correctedOn, votedOn) };
}

/** This trustee's vote on each attempt, up to the first whose abort is not final. */
function ownVotes({ isAbortFinal, voteOn }: AskContext): readonly (Value | null)[] {
  let current = 1;
  while (current < LIMITS.questionAttemptsMax && isAbortFinal(current)) current++;
  return Array.from({ length: current }, (_, i) => voteOn(i + 1));
}

/** This trustee may have voted on the name already, with plain votes or before it lost its file. */
function askFirst(request: QuestionRequest, context: AskContext): Result<Question, AskRefusal> {
  const { name, value, replaces } = request;
  const { nowMs, expireAfterMs, outliers } = context;
  const votes = ownVotes(context);
  // After the loss of the file, a repeated first request must not undo a correction.
  const voted = votes.findLast((one) => one !== null) ?? value;
  if (voted !== value && voted !== replaces) return err({ kind: "VALUE_GIVEN", value: voted });
  return ok({
    name,
    value,
    correctedOn: votes.findLastIndex((one) => one !== null && one !== value) + 1,
    attempt: 1,
    isReady: false,
    earlyVote: null,
    earlierVoters: [],
    pausedAtMs: null,
    returned: [],
    dissent: [],
    confirmed: [],
    outliers,
    isOldDispute: false,
    stopped: null,
    result: null,
    secondRecord: null,
    askedAtMs: nowMs,
    expiresAtMs: nowMs + expireAfterMs,
    changedAtMs: nowMs,
  });
}

/**
 * Replaces this trustee's value. Readiness and confirmations were for the old one, and lapse.
 * @param ownVote this trustee's vote on the current attempt, which stands
 */
export function withValue(
  question: Question,
  value: Value,
  ownVote: Value | null,
  nowMs: number,
): Question {
  const corrected = {
    value,
    correctedOn: attemptIn(question),
    isReady: false,
    earlyVote: ownVote,
    earlierVoters: [],
    pausedAtMs: null,
    dissent: question.dissent.filter((one) => one.value !== value),
    confirmed: [],
    // A correction after the result is shared, even if the old value was withdrawn.
    stopped: question.result === null ? question.stopped : null,
  };
  return changed(question, corrected, nowMs);
}

/**
 * Confirms this trustee's value against the present dissenters, who then hold the question no more.
 * @returns null if the question is not disputed
 */
export function confirmQuestion(question: Question): Question | null {
  const { dissent, confirmed } = question;
  if (stateOf(question) !== "disputed") return null;
  const added = dissent.map(({ nodeId }) => nodeId).filter((one) => !confirmed.includes(one));
  if (added.length === 0) return question;
  return {
    ...question,
    dissent: dissent.map((one) => ({ ...one, holds: false })),
    confirmed: [...confirmed, ...added],
  };
}

/** @param ownVote this trustee's vote on the current attempt, which stands */
export function withdrawQuestion(
  question: Question,
  ownVote: Value | null,
  nowMs: number,
): Question {
  // An expired value still holds the question at other nodes, so it can be withdrawn too.
  if (!isOpenQuestion(question) && stateOf(question) !== "expired") return question;
  return changed(question, { stopped: "withdrawn", isReady: false, earlyVote: ownVote }, nowMs);
}

/** The current attempt, or the last one if all are used up. */
export function attemptIn({ attempt }: Question): number {
  return Math.min(attempt, LIMITS.questionAttemptsMax);
}

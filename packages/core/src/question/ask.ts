import type { QuestionName, Value } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { err, ok, type Result } from "../result.ts";
import { withRecord, withValue } from "./advance.ts";
import { type AttemptRecord, changed, isOpenQuestion, type Question, stateOf } from "./question.ts";

export interface QuestionRequest {
  readonly name: QuestionName;
  /** It must fit the cluster's width. */
  readonly value: Value;
  /** Names the attempt that the value is for. Only such a request ends a dispute. */
  readonly attempt?: number | undefined;
}

/** What a node knows about the attempts of the name that is asked. */
export interface AskContext {
  readonly nowMs: number;
  readonly expireAfterMs: number;
  /** This trustee's binding vote on an attempt, or null. */
  readonly voteOn: (attempt: number) => Value | null;
  readonly isAbortFinal: (attempt: number) => boolean;
  /** The records that the name's attempts got before it was asked here. */
  readonly records: () => readonly AttemptRecord[];
}

export type AskRefusal =
  /** This trustee has given, or voted for, another value. */
  | { readonly kind: "ALREADY_VOTED"; readonly value: Value; readonly attempt: number }
  /** The request names an attempt that takes no value. `nextAttempt` is null without a dispute. */
  | { readonly kind: "ATTEMPT_INVALID"; readonly nextAttempt: number | null };

/**
 * Applies a backend's request. Idempotent: a repeat returns the stored question itself, unless it
 * resumes one that was withdrawn or has expired.
 */
export function askQuestion(
  stored: Question | undefined,
  request: QuestionRequest,
  context: AskContext,
): Result<Question, AskRefusal> {
  if (stored === undefined) return askFirst(request, context);
  const given = giveValue(stored, request, context);
  if (!given.ok) return given;
  const { nowMs, expireAfterMs } = context;
  const state = stateOf(given.value);
  const isOverdue = isOpenQuestion(given.value) && nowMs >= stored.expiresAtMs;
  if (state !== "withdrawn" && state !== "expired" && !isOverdue) return given;
  return ok(changed(given.value, { stopped: null, expiresAtMs: nowMs + expireAfterMs }, nowMs));
}

/** The attempt for which the backend may give any value. Null unless there is a dispute to end. */
export function nextAttemptOf(question: Question, voteOn: AskContext["voteOn"]): number | null {
  const { attempt, dispute, result } = question;
  if (dispute === null || result !== null || attempt > LIMITS.questionAttemptsMax) return null;
  // The node may have cast its dissent on the current attempt.
  const next = voteOn(attempt) === null ? attempt : attempt + 1;
  return next <= LIMITS.questionAttemptsMax ? next : null;
}

/** The name may have attempts already: those of other trustees, of plain votes, or of a lost file. */
function askFirst(request: QuestionRequest, context: AskContext): Result<Question, AskRefusal> {
  const { name, value, attempt: valueAttempt = 1 } = request;
  const { nowMs, expireAfterMs } = context;
  const question: Question = {
    name,
    value,
    valueAttempt,
    attempt: 1,
    verdict: null,
    earlierVoters: [],
    reachedAtMs: nowMs,
    tries: 0,
    dispute: null,
    stopped: null,
    result: null,
    secondRecord: null,
    askedAtMs: nowMs,
    expiresAtMs: nowMs + expireAfterMs,
    changedAtMs: nowMs,
  };
  const records = context.records();
  if (records.length > 0)
    return ok(
      records.reduce<Question>((known, record) => withRecord(known, record, nowMs), question),
    );

  let current = 1;
  while (current < LIMITS.questionAttemptsMax && context.isAbortFinal(current)) current++;
  // A value for a future attempt would settle disputes that have not happened yet.
  if (valueAttempt > current) return err({ kind: "ATTEMPT_INVALID", nextAttempt: null });

  const votes = Array.from({ length: current }, (_, i) => context.voteOn(i + 1));
  const newest = votes.findLastIndex((voted) => voted !== null) + 1;
  const voted = votes[newest - 1] ?? value;
  // After the loss of the file, a repeated first request must not undo a correction.
  if (voted !== value && valueAttempt <= newest)
    return err({ kind: "ALREADY_VOTED", value: voted, attempt: newest });
  // Earlier votes for another value show that the backend has corrected it since.
  const lastOther = votes.findLastIndex((one) => one !== null && one !== value) + 1;
  return ok({ ...question, valueAttempt: Math.max(valueAttempt, lastOther + 1) });
}

function giveValue(
  stored: Question,
  { value, attempt }: QuestionRequest,
  { voteOn, nowMs }: AskContext,
): Result<Question, AskRefusal> {
  const nextAttempt = nextAttemptOf(stored, voteOn);
  // A value ends a dispute only if it names its attempt, so a repeated request never does.
  if (nextAttempt !== null && attempt !== undefined && attempt >= stored.attempt) {
    if (attempt > nextAttempt) return err({ kind: "ATTEMPT_INVALID", nextAttempt });
    const voted = voteOn(attempt) ?? value;
    if (voted !== value) return err({ kind: "ALREADY_VOTED", value: voted, attempt });
    return ok(withValue(stored, value, attempt, nowMs));
  }
  const reached = Math.max(stored.attempt, stored.valueAttempt);
  if (stored.result === null && (attempt ?? 1) > reached)
    return err({ kind: "ATTEMPT_INVALID", nextAttempt });
  if (value === stored.value) return ok(stored);
  return err({ kind: "ALREADY_VOTED", value: stored.value, attempt: stored.valueAttempt });
}

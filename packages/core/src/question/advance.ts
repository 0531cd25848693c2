// The transitions of a question that no request causes. Each returns the question itself if nothing
// changes.
//
//              ┌─ final abort, all votes agree ─┐
//              ▼                                │
//   ask ──► waiting ────────────────────────────┤
//              ▲                                │ final abort, with dissent or unknown votes
//              └─ a value for the next attempt ─┴─► disputed
//
//   waiting, disputed ──► withdrawn, expired ── ask again ──► waiting, disputed
//   waiting, disputed ── final abort of attempt 64 ──► exhausted
//   any state ── the first record ──► answered, overruled

import type { Value } from "../ids.ts";
import { type AttemptRecord, changed, isOpenQuestion, type Question } from "./question.ts";
import { type AttemptFacts, disputeOf, verdictOn } from "./verdict.ts";

/** Applies the facts of the current attempt, and the time. It moves on by at most one attempt. */
export function advanceQuestion(question: Question, facts: AttemptFacts, nowMs: number): Question {
  if (!isOpenQuestion(question)) return question;
  if (nowMs >= question.expiresAtMs) return changed(question, { stopped: "expired" }, nowMs);
  // The file is older than the journal of votes, and lacks a correction that the backend has given.
  const voted = facts.ownVote?.value ?? question.value;
  if (voted !== question.value && question.attempt > question.valueAttempt)
    return withValue(question, voted, question.attempt, nowMs);
  const verdict = verdictOn(question, facts);
  // Only a final abort opens the way to the next attempt.
  if (!facts.isAbortFinal)
    return verdict === question.verdict ? question : { ...question, verdict };

  // A value that names a later attempt has settled what happened on this one.
  const isSettled = question.attempt < question.valueAttempt;
  // A late backend retries nothing: it joins the others. If the votes of their old attempts are
  // purged, it goes by those of the newest.
  const isLate = question.tries === 0 && facts.ownVote === null;
  const isSkipped = isLate && verdict === null && facts.isNextAbortFinal();
  const next = {
    attempt: question.attempt + 1,
    verdict: null,
    earlierVoters: isSettled ? [] : (verdict?.voters ?? []),
    reachedAtMs: nowMs,
    tries: question.tries + (facts.ownVote === null ? 0 : 1),
    // Only the backend ends a dispute.
    dispute: question.dispute ?? (isSettled || isSkipped ? null : disputeOf(verdict)),
  };
  return changed(question, next, nowMs);
}

/** Applies the backend's value for this attempt, which ends a dispute. */
export function withValue(
  question: Question,
  value: Value,
  valueAttempt: number,
  nowMs: number,
): Question {
  // The stored verdict compares the votes with the old value.
  const verdict = value === question.value ? question.verdict : null;
  const given = { value, valueAttempt, dispute: null, verdict, earlierVoters: [] };
  return changed(question, given, nowMs);
}

/** Applies a final record of any attempt. The first one is the result, and a second never is. */
export function withRecord(question: Question, record: AttemptRecord, nowMs: number): Question {
  const { result, secondRecord } = question;
  if (result === null) return changed(question, { result: record }, nowMs);
  if (result.attempt === record.attempt || secondRecord !== null) return question;
  return { ...question, secondRecord: record, changedAtMs: nowMs };
}

export function withdrawQuestion(question: Question, nowMs: number): Question {
  return isOpenQuestion(question) ? changed(question, { stopped: "withdrawn" }, nowMs) : question;
}

// The transitions of a question that no request causes. Each returns the question itself if nothing
// changes.
//
//   ask ──► waiting ◄── the known values differ, or are equal again ──► disputed
//
//   waiting, disputed ──► withdrawn, expired ── ask again ──► waiting, disputed
//   waiting, disputed ── final abort of attempt 64 ──► exhausted
//   any state ── the first record ──► answered ◄── a correction ──► overruled

import type { NodeId, Value } from "../ids.ts";
import { withValue } from "./ask.ts";
import type { QuestionFacts } from "./facts.ts";
import {
  type AttemptRecord,
  changed,
  type Dissent,
  isOpenQuestion,
  type Question,
} from "./question.ts";
import { type Standing, standingsOf } from "./standings.ts";

/** Applies the facts and the time. It moves on by at most one attempt. */
export function advanceQuestion(stored: Question, facts: QuestionFacts): Question {
  const { nowMs, attempt } = facts;
  const question = atTime(stored, nowMs);
  if (!isOpenQuestion(question)) return question;
  // The file is older than the journal of votes, and lacks a correction that the backend has given.
  const voted = attempt.ownVote?.value ?? null;
  if (voted !== null && voted !== question.value && question.attempt > question.correctedOn)
    return withValue(question, voted, voted, nowMs);

  const compared = withDissent(question, facts);
  // Only a final abort opens the way to the next attempt.
  if (attempt.isAbortFinal) return onNextAttempt(compared, facts);
  const isContested = compared.dissent.length > 0 || voted !== compared.value;
  const earlyVote = isContested ? voted : null;
  return earlyVote === compared.earlyVote ? compared : { ...compared, earlyVote };
}

/** Applies the others' values and the time, and stays on the attempt even if it has ended. */
export function compareQuestion(stored: Question, facts: QuestionFacts): Question {
  const question = atTime(stored, facts.nowMs);
  return isOpenQuestion(question) ? withDissent(question, facts) : question;
}

/** Expiry follows from the present time, so an expiry by a wrong clock ends with that error. */
export function atTime(question: Question, nowMs: number): Question {
  const isOverdue = nowMs >= question.expiresAtMs;
  if (isOverdue && isOpenQuestion(question))
    return changed(question, { stopped: "expired", isReady: false }, nowMs);
  if (isOverdue || question.stopped !== "expired" || question.result !== null) return question;
  return changed(question, { stopped: null }, nowMs);
}

/** Stores who differs, and who of them holds the question. */
function withDissent(question: Question, facts: QuestionFacts): Question {
  const { confirmed, outliers, isOldDispute } = question;
  const isStrict = facts.charter.rules.policy === "strict-abort";
  // Release 0.7.0 did not store who differed, so it may be any trustee whose value is not known.
  const differs = ({ stance, trustee }: Standing): boolean =>
    stance === "differs" || (isOldDispute && stance === "none" && !trustee.isFaulty);

  const dissent = standingsOf(question, facts)
    .filter(differs)
    .map(({ trustee: { nodeId, isOutlier }, value, isPreVote }): Dissent => {
      const hasHeld = question.dissent.some((one) => one.nodeId === nodeId && one.holds);
      const isOnlyReported = isOutlier && outliers.includes(nodeId) && !hasHeld;
      const isWaived = confirmed.includes(nodeId) || isOnlyReported;
      return { nodeId, value, isPreVote, holds: (isStrict || value === null) && !isWaived };
    });
  if (!isOldDispute && isSameDissent(dissent, question.dissent)) return question;
  return changed(question, { dissent, isOldDispute: false }, facts.nowMs);
}

function isSameDissent(a: readonly Dissent[], b: readonly Dissent[]): boolean {
  const isSame = (one: Dissent, other: Dissent | undefined): boolean =>
    one.nodeId === other?.nodeId &&
    one.value === other.value &&
    one.isPreVote === other.isPreVote &&
    one.holds === other.holds;
  return a.length === b.length && a.every((one, i) => isSame(one, b[i]));
}

function onNextAttempt(question: Question, { attempt: { votes }, nowMs }: QuestionFacts): Question {
  const wereEqual = votes.values().every((voted) => voted === question.value);
  const next = {
    attempt: question.attempt + 1,
    isReady: false,
    earlyVote: null,
    earlierVoters: wereEqual ? [...votes.keys()] : [],
    pausedAtMs: nowMs,
  };
  return changed(question, next, nowMs);
}

/** Applies a final record of any attempt. The first one is the result, and a second never is. */
export function withRecord(question: Question, record: AttemptRecord, nowMs: number): Question {
  const { result, secondRecord } = question;
  if (result === null) {
    const dissent = question.dissent.filter(({ value }) => value !== null);
    return changed(question, { result: record, dissent, isOldDispute: false }, nowMs);
  }
  if (result.attempt === record.attempt || secondRecord !== null) return question;
  return { ...question, secondRecord: record, changedAtMs: nowMs };
}

/**
 * Applies another trustee's pre-vote to a question that has its result. A late value changes no
 * result, but it is the only sign of an error that t backends share.
 * @param value null for a withdrawal
 */
export function withLateValue(
  question: Question,
  nodeId: NodeId,
  value: Value | null,
  nowMs: number,
): Question {
  const differing = value === question.value ? null : value;
  const known = question.dissent.find((one) => one.nodeId === nodeId);
  if ((known?.value ?? null) === differing) return question;
  const others = question.dissent.filter((one) => one !== known);
  const added = differing === null ? [] : [{ nodeId, value, isPreVote: true, holds: false }];
  // Each new dissenter is reported for a day, which a further change of its value does not prolong.
  const changedAtMs = known === undefined ? nowMs : question.changedAtMs;
  return { ...question, dissent: [...others, ...added], changedAtMs };
}

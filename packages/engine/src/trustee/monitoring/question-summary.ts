import { type Question, type QuestionName, stateOf } from "@quorate/core";
import type { Questions } from "../questions/questions.ts";

/**
 * How long a question that has ended badly is reported, in ms. Nothing can change it any more, so
 * without this bound its alert would never end.
 */
const ALARM_MS = 86_400_000;
/** Bounds the rows that one status request reads. */
const ALARMS_MAX = 1_000;
const NAMED_MAX = 5;

interface Some {
  readonly count: number;
  readonly names: readonly QuestionName[];
}

/** The questions that an operator should know of. */
export interface QuestionSummary {
  readonly waiting: number;
  /** How long the oldest waiting question has waited, in ms. 0 if there is none. */
  readonly oldestWaitingMs: number;
  readonly overdue: Some;
  readonly disputed: Some;
  readonly overruled: Some;
  readonly exhausted: Some;
  readonly recordedTwice: Some;
}

/**
 * The one source of the status, the problems and the metrics of questions.
 * @returns null while the node can't read its questions
 */
export function summarizeQuestions(
  questions: Questions,
  { nowMs, overdueAfterMs }: { readonly nowMs: number; readonly overdueAfterMs: number },
): QuestionSummary | null {
  const stored = tryToRead(questions, nowMs);
  if (!stored) return null;
  const { counts, open, alarms } = stored;
  const overdue: Question[] = [];
  const disputed: Question[] = [];
  let oldestAtMs = nowMs;
  // One pass without a copy, because each status request walks all open questions.
  for (const question of open) {
    const { changedAtMs } = question;
    const isDisputed = stateOf(question) === "disputed";
    if (isDisputed) disputed.push(question);
    else if (nowMs - changedAtMs > overdueAfterMs) overdue.push(question);
    if (!isDisputed && changedAtMs < oldestAtMs) oldestAtMs = changedAtMs;
  }
  return {
    waiting: counts.waiting,
    oldestWaitingMs: Math.round(nowMs - oldestAtMs),
    overdue: some(overdue),
    disputed: some(disputed),
    overruled: some(alarms.filter((one) => stateOf(one) === "overruled")),
    exhausted: some(alarms.filter((one) => stateOf(one) === "exhausted")),
    recordedTwice: some(alarms.filter((one) => one.secondRecord !== null)),
  };
}

/** A status must be served while the node stops, and while its file of questions fails. */
function tryToRead(questions: Questions, nowMs: number) {
  try {
    return {
      counts: questions.counts(),
      open: questions.openQuestions(),
      alarms: questions.alarmsSince(nowMs - ALARM_MS, ALARMS_MAX),
    };
  } catch {
    return null;
  }
}

function some(questions: readonly Question[]): Some {
  return { count: questions.length, names: questions.slice(0, NAMED_MAX).map(({ name }) => name) };
}

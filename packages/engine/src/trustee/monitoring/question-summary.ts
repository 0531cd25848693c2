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
  questions: Questions | undefined,
  { nowMs, overdueAfterMs }: { readonly nowMs: number; readonly overdueAfterMs: number },
): QuestionSummary | null {
  const stored = questions && tryToRead(questions, nowMs);
  if (!stored) return null;
  const { counts, open, alarms } = stored;
  const waiting = open.filter((one) => stateOf(one) === "waiting");
  const oldestAtMs = waiting.reduce((atMs, one) => Math.min(atMs, one.changedAtMs), nowMs);
  return {
    waiting: counts.waiting,
    oldestWaitingMs: nowMs - oldestAtMs,
    overdue: some(waiting.filter((one) => nowMs - one.changedAtMs > overdueAfterMs)),
    disputed: some(open.filter((one) => stateOf(one) === "disputed")),
    overruled: some(alarms.filter((one) => stateOf(one) === "overruled")),
    exhausted: some(alarms.filter((one) => stateOf(one) === "exhausted")),
    recordedTwice: some(alarms.filter((one) => one.secondRecord !== null)),
  };
}

/** A status must be served while the node starts, and while its file of questions fails. */
function tryToRead(questions: Questions, nowMs: number) {
  try {
    return {
      counts: questions.counts(),
      open: [...questions.openQuestions()],
      alarms: questions.alarmsSince(nowMs - ALARM_MS, ALARMS_MAX),
    };
  } catch {
    return null;
  }
}

function some(questions: readonly Question[]): Some {
  return { count: questions.length, names: questions.slice(0, NAMED_MAX).map(({ name }) => name) };
}

import {
  holdersOf,
  isoTime,
  type NodeId,
  type Outlier,
  type Question,
  type QuestionName,
  stateOf,
} from "@quorate/core";
import type { Questions } from "../questions/questions.ts";

/**
 * How long a question that has ended badly is reported, in ms. It may never change again, so without
 * this bound its alert would never end.
 */
const ALARM_MS = 86_400_000;
/** Bounds the rows that one status request reads for each kind of alarm. */
const ALARMS_MAX = 1_000;
const NAMED_MAX = 5;

interface Some {
  readonly count: number;
  readonly names: readonly QuestionName[];
}

interface Aging extends Some {
  /** How long the oldest has been in its state, in ms. 0 if there is none. */
  readonly oldestMs: number;
}

/** A trustee that is an outlier, or whose value differs from a result of the last day. */
interface Dissenter {
  readonly nodeId: NodeId;
  /** The question on which it became an outlier, and when. Null if it is none. */
  readonly outlier: { readonly name: QuestionName; readonly since: string } | null;
  /** The answered questions for which it has another value. */
  readonly results: Some;
}

/** The questions that an operator should know of. */
export interface QuestionSummary {
  readonly waiting: number;
  /** How long the oldest waiting question has waited, in ms. 0 if there is none. */
  readonly oldestWaitingMs: number;
  readonly overdue: Some;
  readonly disputed: Some;
  /** The disputed questions on which a dissenter keeps this node from voting. */
  readonly held: Aging;
  /** The other disputed ones, unless only outliers differ. */
  readonly split: Aging;
  readonly overruled: Some;
  readonly expired: Some;
  readonly exhausted: Some;
  readonly recordedTwice: Some;
  readonly dissenters: readonly Dissenter[];
}

/** Counts questions without keeping them, because each status request walks all open ones. */
class Count {
  readonly #names: QuestionName[] = [];
  #count = 0;
  #oldestAtMs = Number.POSITIVE_INFINITY;

  add({ name, changedAtMs }: Question): void {
    if (this.#count++ < NAMED_MAX) this.#names.push(name);
    if (changedAtMs < this.#oldestAtMs) this.#oldestAtMs = changedAtMs;
  }

  some(): Some {
    return { count: this.#count, names: this.#names };
  }

  aging(nowMs: number): Aging {
    return { ...this.some(), oldestMs: Math.max(0, Math.round(nowMs - this.#oldestAtMs)) };
  }
}

type Source = Pick<Questions, "counts" | "openQuestions" | "alarmsSince" | "outliers">;

interface Times {
  readonly nowMs: number;
  readonly overdueAfterMs: number;
}

/**
 * The one source of the status, the problems and the metrics of questions.
 * @returns null while the node can't read its questions
 */
export function summarizeQuestions(questions: Source, times: Times): QuestionSummary | null {
  const stored = tryToRead(questions, times.nowMs);
  if (!stored) return null;
  const { counts, open, alarms, outliers } = stored;
  const inState = Map.groupBy(alarms, stateOf);
  return {
    waiting: counts.waiting,
    ...summarizeOpen(open, outliers, times),
    overruled: some(inState.get("overruled")),
    expired: some(inState.get("expired")),
    exhausted: some(inState.get("exhausted")),
    recordedTwice: some(alarms.filter((one) => one.secondRecord !== null)),
    dissenters: dissentersOf(inState.get("answered") ?? [], outliers),
  };
}

/** A status must be served while the node stops, and while its file of questions fails. */
function tryToRead(questions: Source, nowMs: number) {
  try {
    return {
      counts: questions.counts(),
      open: questions.openQuestions(),
      alarms: questions.alarmsSince(nowMs - ALARM_MS, ALARMS_MAX),
      outliers: questions.outliers(),
    };
  } catch {
    return null;
  }
}

function summarizeOpen(
  open: Iterable<Question>,
  outliers: readonly Outlier[],
  { nowMs, overdueAfterMs }: Times,
): Pick<QuestionSummary, "oldestWaitingMs" | "overdue" | "disputed" | "held" | "split"> {
  const reported = new Set(outliers.map(({ nodeId }) => nodeId));
  const waiting = new Count();
  const overdue = new Count();
  const disputed = new Count();
  const held = new Count();
  const split = new Count();
  for (const question of open) {
    const { dissent, isOldDispute, changedAtMs } = question;
    const isDisputed = dissent.length > 0 || isOldDispute;
    if (isDisputed) disputed.add(question);
    if (isDisputed && (isOldDispute || holdersOf(question).length > 0)) held.add(question);
    else if (isDisputed && dissent.some(({ nodeId }) => !reported.has(nodeId))) split.add(question);
    else {
      // An outlier has its own problem, so its dissent is a problem here only if the result is late.
      waiting.add(question);
      if (nowMs - changedAtMs > overdueAfterMs) overdue.add(question);
    }
  }
  return {
    oldestWaitingMs: waiting.aging(nowMs).oldestMs,
    overdue: overdue.some(),
    disputed: disputed.some(),
    held: held.aging(nowMs),
    split: split.aging(nowMs),
  };
}

function dissentersOf(answered: readonly Question[], outliers: readonly Outlier[]): Dissenter[] {
  const differing = new Map<NodeId, Question[]>(outliers.map(({ nodeId }) => [nodeId, []]));
  for (const question of answered)
    for (const { nodeId } of question.dissent) differing.getOrInsert(nodeId, []).push(question);
  return Array.from(differing, ([nodeId, questions]) => {
    const outlier = outliers.find((one) => one.nodeId === nodeId);
    return {
      nodeId,
      outlier: outlier ? { name: outlier.name, since: isoTime(outlier.sinceMs) } : null,
      results: some(questions),
    };
  });
}

function some(questions: readonly Question[] = []): Some {
  return { count: questions.length, names: questions.slice(0, NAMED_MAX).map(({ name }) => name) };
}

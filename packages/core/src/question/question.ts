import type { Charter } from "../charter/charter.ts";
import type { NodeId, QuestionName, Value } from "../ids.ts";
import { LIMITS } from "../limits.ts";

export const QUESTION_STATES = [
  /** The question has no result yet, and no trustee is known to have another value. */
  "waiting",
  /** The question has no result yet, and the known values differ. */
  "disputed",
  /** The result equals this trustee's value. */
  "answered",
  /** The result differs from this trustee's value. */
  "overruled",
  /** The node casts no further votes. Asking again resumes the question. */
  "withdrawn",
  "expired",
  /** Every attempt was aborted. */
  "exhausted",
] as const;

export type QuestionState = (typeof QUESTION_STATES)[number];

/** The final record of one attempt in the contract. */
export interface AttemptRecord {
  readonly attempt: number;
  readonly value: Value;
}

/** Another trustee's last known value, which differs from this trustee's. */
export interface Dissent {
  readonly nodeId: NodeId;
  /** Null in a dispute that release 0.7.0 stored, because it kept no values. */
  readonly value: Value | null;
  /** Whether the value is from a pre-vote. No vote of that trustee can then replace it. */
  readonly isPreVote: boolean;
  /** Whether the dissent keeps this node from becoming ready. */
  readonly holds: boolean;
}

/** All that a node stores about a question. Times are in ms since the Unix epoch. */
export interface Question {
  readonly name: QuestionName;
  /** This trustee's value. */
  readonly value: Value;
  /** The attempt during which the backend last replaced its value, or 0 if it never has. */
  readonly correctedOn: number;

  /** The first attempt whose abort is not final, or 65 if there is none. */
  readonly attempt: number;
  /** Whether the node has told the others that it will vote for `value` on `attempt`. */
  readonly isReady: boolean;
  /** This trustee's vote on `attempt`, if others might vote against it before they see it. */
  readonly earlyVote: Value | null;
  /** The trustees that voted for `value` on the attempt before. Empty if any vote differed. */
  readonly earlierVoters: readonly NodeId[];
  /** When the pause before `attempt` began. Null if there is none, or it was cut short. */
  readonly pausedAtMs: number | null;
  /** The trustees whose return has cut a pause short. */
  readonly returned: readonly NodeId[];

  readonly dissent: readonly Dissent[];
  /** The dissenters against which the backend has confirmed `value`. */
  readonly confirmed: readonly NodeId[];
  /** The trustees that were outliers when the question was asked. */
  readonly outliers: readonly NodeId[];
  /** Whether release 0.7.0 stored the question as disputed, and no review has followed yet. */
  readonly isOldDispute: boolean;

  readonly stopped: "withdrawn" | "expired" | null;
  /** The first record that the node has seen. It never changes. */
  readonly result: AttemptRecord | null;
  /** The record of another attempt, which proves that too many trustees are faulty. */
  readonly secondRecord: AttemptRecord | null;
  readonly askedAtMs: number;
  readonly expiresAtMs: number;
  /** When the question entered its state, or later became alarming. */
  readonly changedAtMs: number;
}

export function stateOf(question: Question): QuestionState {
  const { result, value, attempt, stopped, dissent, isOldDispute } = question;
  if (result !== null) return result.value === value ? "answered" : "overruled";
  if (attempt > LIMITS.questionAttemptsMax) return "exhausted";
  return stopped ?? (dissent.length > 0 || isOldDispute ? "disputed" : "waiting");
}

/** Whether the node may still vote on the question. */
export function isOpenQuestion(question: Question): boolean {
  const state = stateOf(question);
  return state === "waiting" || state === "disputed";
}

/** Whether the question has ended in a way that an operator must hear of. */
export function isAlarming(question: Question): boolean {
  const state = stateOf(question);
  if (state === "answered") return question.dissent.length > 0 || question.secondRecord !== null;
  return state === "overruled" || state === "exhausted" || state === "expired";
}

/** The dissenters that keep this node from voting. Dissent takes back neither readiness nor a vote. */
export function holdersOf(question: Question): readonly NodeId[] {
  const { dissent, isReady, earlyVote, value, result } = question;
  if (isReady || earlyVote === value || result !== null) return [];
  return dissent.filter(({ holds }) => holds).map(({ nodeId }) => nodeId);
}

/** Whether the question can't go on at this node until a trustee corrects or confirms its value. */
export function needsDecision(question: Question, { trustees, threshold }: Charter): boolean {
  const isOutOfReach = trustees.length - question.dissent.length < threshold;
  return isOpenQuestion(question) && (isOutOfReach || holdersOf(question).length > 0);
}

/** Applies a change, and notes the time if it changes the state or raises an alarm. */
export function changed(question: Question, change: Partial<Question>, nowMs: number): Question {
  const next = { ...question, ...change };
  const isNews = stateOf(next) !== stateOf(question) || (isAlarming(next) && !isAlarming(question));
  return isNews ? { ...next, changedAtMs: nowMs } : next;
}

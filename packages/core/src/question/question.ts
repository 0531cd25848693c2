import type { NodeId, QuestionName, Value } from "../ids.ts";
import { LIMITS } from "../limits.ts";

export const QUESTION_STATES = [
  /** The node casts this trustee's votes, and retries after a timeout. */
  "waiting",
  /** The node retries only after the backend has given a value for the next attempt. */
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

/** What the verified votes of an aborted attempt say. Proven double voters are in neither list. */
export interface Verdict {
  /** The trustees that voted for this trustee's value. */
  readonly voters: readonly NodeId[];
  /** The trustees that voted for another value. */
  readonly dissenters: readonly NodeId[];
}

/** Why a question is disputed: a trustee voted for another value, or the votes can't be verified. */
export type Dispute = "dissent" | "unknown";

/** All that a node stores about a question. Times are in ms since the Unix epoch. */
export interface Question {
  readonly name: QuestionName;
  /** This trustee's value. */
  readonly value: Value;
  /** The attempt for which the backend gave `value`: 1, or the one that it named after a dispute. */
  readonly valueAttempt: number;
  /** The first attempt whose abort is not final, or 65 if there is none. */
  readonly attempt: number;
  /** The verdict on `attempt`, once the tally has aborted it. Its votes may be purged later. */
  readonly verdict: Verdict | null;
  /** The trustees that voted for `value` on the attempt before. */
  readonly earlierVoters: readonly NodeId[];
  /** When the node moved on to `attempt`. */
  readonly reachedAtMs: number;
  /** The number of aborted attempts on which this trustee has voted. Each doubles the back-off. */
  readonly tries: number;
  readonly dispute: Dispute | null;
  readonly stopped: "withdrawn" | "expired" | null;
  /** The first record that the node has seen. It never changes. */
  readonly result: AttemptRecord | null;
  /** The record of another attempt, which proves that too many trustees are faulty. */
  readonly secondRecord: AttemptRecord | null;
  readonly askedAtMs: number;
  readonly expiresAtMs: number;
  /** When the question entered its state, or got its second record. */
  readonly changedAtMs: number;
}

export function stateOf(question: Question): QuestionState {
  const { result, value, attempt, stopped, dispute } = question;
  if (result !== null) return result.value === value ? "answered" : "overruled";
  if (attempt > LIMITS.questionAttemptsMax) return "exhausted";
  return stopped ?? (dispute === null ? "waiting" : "disputed");
}

/** Whether the node may still vote on the question. */
export function isOpenQuestion(question: Question): boolean {
  const state = stateOf(question);
  return state === "waiting" || state === "disputed";
}

/** Whether the question has ended in a way that an operator must hear of. */
export function isAlarming(question: Question): boolean {
  const state = stateOf(question);
  return state === "overruled" || state === "exhausted" || question.secondRecord !== null;
}

/** Applies a change, and notes the time if it changes the state. */
export function changed(question: Question, change: Partial<Question>, nowMs: number): Question {
  const next = { ...question, ...change };
  return stateOf(next) === stateOf(question) ? next : { ...next, changedAtMs: nowMs };
}

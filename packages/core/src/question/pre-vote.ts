import type { NodeId, QuestionName, Value } from "../ids.ts";
import { attemptIn } from "./ask.ts";
import { holdersOf, isOpenQuestion, type Question } from "./question.ts";

/**
 * What a node tells the other trustees about one of its questions. A later pre-vote replaces it. It is
 * not signed, so it is no evidence and can never be taken for a vote. A faulty trustee can claim
 * anything in it, and something else to each peer.
 */
export interface PreVote {
  readonly name: QuestionName;
  /** The author's value. Null if it has withdrawn the question. */
  readonly value: Value | null;
  /** Whether the question has expired or is exhausted at the author, which then casts no vote. */
  readonly hasGivenUp: boolean;
  /** The author's current attempt, from 1 to 64. */
  readonly attempt: number;
  /** Whether the author votes for `value` on `attempt` once t trustees are ready. */
  readonly isReady: boolean;
  /** See `Question.earlyVote`. */
  readonly earlyVote: Value | null;
  /** See `Question.correctedOn`. It is from 0 to 64. */
  readonly correctedOn: number;
  /** The dissenters that hold the question at the author. They are only shown. */
  readonly heldBy: readonly NodeId[];
  /** Whether the author has confirmed its value against a dissenter. */
  readonly isConfirmed: boolean;
}

export function preVoteOf(question: Question): PreVote {
  const { name, value, stopped, result, earlyVote, correctedOn, confirmed } = question;
  const isWithdrawn = stopped === "withdrawn";
  const isOpen = isOpenQuestion(question);
  return {
    name,
    value: isWithdrawn ? null : value,
    hasGivenUp: !isOpen && !isWithdrawn && result === null,
    attempt: attemptIn(question),
    isReady: isOpen && question.isReady,
    earlyVote,
    correctedOn,
    heldBy: isOpen ? holdersOf(question) : [],
    isConfirmed: confirmed.length > 0,
  };
}

export function isSamePreVote(a: PreVote, b: PreVote): boolean {
  return (
    a.name === b.name &&
    a.value === b.value &&
    a.hasGivenUp === b.hasGivenUp &&
    a.attempt === b.attempt &&
    a.isReady === b.isReady &&
    a.earlyVote === b.earlyVote &&
    a.correctedOn === b.correctedOn &&
    a.isConfirmed === b.isConfirmed &&
    a.heldBy.join() === b.heldBy.join()
  );
}

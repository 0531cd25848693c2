import type { SignedVote } from "../vote/vote.ts";

export interface Conflict {
  /** The same trustee's other vote on this id, which has a different value. */
  readonly rival: SignedVote;
  /**
   * True if two votes of this trustee are already queued. Another would prove nothing new, and only
   * fill the queue.
   */
  readonly isSurplus: boolean;
}

/**
 * Compares a new vote with the same trustee's other votes on the id. Null if they all have the same
 * value.
 */
export function conflictOf(
  { vote }: SignedVote,
  recorded: SignedVote | undefined,
  waiting: readonly SignedVote[],
): Conflict | null {
  const rival = [recorded, ...waiting].find((one) => one && one.vote.value !== vote.value);
  return rival === undefined ? null : { rival, isSurplus: waiting.length >= 2 };
}

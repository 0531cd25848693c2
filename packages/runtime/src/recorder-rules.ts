import type { SignedVote, TxStatus, TxWrites } from "@quorate/core";
import type { RecorderMetrics } from "@quorate/ports";

// What the vote recorders of both orderings do alike.

export interface Conflict {
  /** A vote for another value in the same trustee's name. */
  readonly rival: SignedVote;
  /** Two votes wait already. More would prove nothing new, and only fill the queue. */
  readonly isSurplus: boolean;
}

/** Compares a new vote with its trustee's other votes on the id. Null if all have its value. */
export function conflictOf(
  { vote }: SignedVote,
  recorded: SignedVote | undefined,
  waiting: readonly SignedVote[],
): Conflict | null {
  const rival = [recorded, ...waiting].find((one) => one && one.vote.value !== vote.value);
  return rival === undefined ? null : { rival, isSurplus: waiting.length >= 2 };
}

/** Counts a commit's violations, threshold and abort. One node calls it for each commit. */
export function countWrites(
  metrics: RecorderMetrics,
  { violations, status, decision }: TxWrites,
  before: TxStatus | null,
): void {
  for (const { type } of violations) metrics.votesRejectedByzantine.inc({ type });
  if (status === "THRESHOLD_REACHED" && before !== status) metrics.thresholdReached.inc({});
  if (decision?.kind === "ABORT") metrics.transactionsAborted.inc({ reason: decision.reason });
}

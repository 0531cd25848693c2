import type { RecorderMetrics } from "../ports/ordering/ordering.ts";
import type { TxWrites } from "../tally/tally.ts";
import type { TxStatus } from "../tally/vote-fsm.ts";

/**
 * Updates the metrics for a commit's violations, threshold and abort. Only one node calls it for
 * each commit.
 */
export function countWrites(
  metrics: RecorderMetrics,
  { violations, status, decision }: TxWrites,
  before: TxStatus | null,
): void {
  for (const { type } of violations) metrics.votesRejectedByzantine.inc({ type });
  if (status === "THRESHOLD_REACHED" && before !== status) metrics.thresholdReached.inc({});
  if (decision?.kind === "ABORT") metrics.transactionsAborted.inc({ reason: decision.reason });
}

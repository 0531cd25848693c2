import type { EnqueueOutcome, Logger, NewSubmission } from "@quorate/ports";
import type { SubmitterMetrics } from "./catalogue.ts";

const MESSAGES = {
  conflict: "the same transaction id was submitted before with another value",
  archived: "this transaction id was submitted long ago and is archived; it is refused",
};

/** Logs and counts a claim that the queue refused. Does nothing for a claim that it took. */
export function reportRefusedRow(
  { txId, value }: NewSubmission,
  outcome: EnqueueOutcome,
  { logger, metrics }: { readonly logger: Logger; readonly metrics: SubmitterMetrics },
): void {
  if (outcome.kind === "aborted")
    logger.error("a transaction is claimed in etcd that was aborted for good; it is refused", {
      txId,
    });
  if (outcome.kind !== "conflict" && outcome.kind !== "archived") return;
  metrics.claims.inc({ outcome: outcome.kind });
  logger.error(MESSAGES[outcome.kind], {
    txId,
    storedValue: outcome.storedValue.toString(),
    value: value.toString(),
  });
}

import { type ClusterId, LIMITS, recordKeyOf, type TxId } from "@quorate/core";
import type { Chain, ChainRecord, OpenOutcomes, Sender, SenderStore } from "@quorate/ports";
import type { Options } from "../shared/uses.ts";

export interface QueueDueDependencies {
  readonly clusterId: ClusterId;
  readonly outcomes: OpenOutcomes;
  readonly chain: Pick<Chain, "recordsOf">;
  readonly submissions: Pick<SenderStore, "enqueue">;
  readonly onQueued: (txIds: readonly TxId[]) => void;
}

/**
 * Queues the due results that the contract lacks. One that another trustee has delivered is checked
 * again each turn until it is final, because a reorg may remove it.
 */
export async function queueDueResults(
  sender: Sender,
  deps: QueueDueDependencies,
  options: Options,
): Promise<void> {
  const { clusterId, outcomes, submissions } = deps;
  for (;;) {
    const due = outcomes.dueResults(LIMITS.chainBatchMax);
    if (due.length === 0) return;
    const txIds = due.map(({ txId }) => txId);
    const records = await readRecords(txIds, deps, options);
    outcomes.postpone(txIds.filter((_, i) => records[i]));
    // Only etcd has revisions.
    const missing = due
      .filter((_, i) => !records[i])
      .map((item) => ({ ...item, key: recordKeyOf(clusterId, item.txId), decisionRevision: 0n }));
    if (missing.length === 0) continue;
    await submissions.enqueue(missing, sender, options);
    const queued = missing.map(({ txId }) => txId);
    outcomes.markHandled(queued);
    deps.onQueued(queued);
  }
}

/** A stalled endpoint would have this trustee pay again, so one endpoint counts only while no two agree. */
function readRecords(
  txIds: readonly TxId[],
  { chain }: QueueDueDependencies,
  options: Options,
): Promise<readonly (ChainRecord | null)[]> {
  return chain
    .recordsOf(txIds, "latest", { ...options, agreed: true })
    .catch(() => chain.recordsOf(txIds, "latest", options));
}

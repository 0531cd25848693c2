import type { TxId, TxStatus } from "@quorate/core";
import type { ListedTransaction, OpenIndex, TransactionLists } from "@quorate/core/ports";
import {
  isIndexFilled,
  type Options,
  type SubmitterUses,
  Sweep,
  type SweepPlan,
} from "@quorate/engine";

type Dependencies = SubmitterUses<
  "clock" | "logger" | "problems" | "store" | "submissions" | "config"
> & { readonly store: TransactionLists & OpenIndex };

/**
 * How often aborted ids that PostgreSQL has stored are removed from etcd's index of open ids, in
 * ms.
 */
const PRUNE_EVERY_MS = 60_000;
/**
 * Delay before all stored ids are read, so that a new leader's open work goes first. For the first
 * page etcd counts all ids, and blocks writes meanwhile.
 */
const STORED_AFTER_MS = 5_000;

/**
 * Creates the leading submitter's background scan of all stored ids. It finds work that the index
 * of open ids lacks: ids opened by release 0.1.0, and outcomes that are missing from PostgreSQL
 * because they are forged or the database was restored.
 */
export function unfinishedSweep(
  onFound: (unfinished: readonly ListedTransaction[]) => void,
  dependencies: Dependencies,
): Sweep {
  const { submissions, config } = dependencies;
  // PostgreSQL is asked here, page by page, so that finished ids never queue up in memory.
  const onPage = async (page: readonly ListedTransaction[], options: Options): Promise<void> => {
    if (page.length === 0) return;
    const idsWith = (status: TxStatus): TxId[] =>
      page.flatMap((tx) => (tx.status === status ? tx.txId : []));
    const known = await submissions.knownAmong(idsWith("CONFIRMED"), options);
    const aborted = await submissions.abortedAmong(idsWith("ABORTED_BYZANTINE"), options);
    const unfinished = page.filter(({ txId }) => !known.has(txId) && !aborted.has(txId));
    if (unfinished.length > 0) onFound(unfinished);
  };
  const plan: SweepPlan = {
    onPage,
    finishedAborts: (txIds, options) => submissions.abortedAmong(txIds, options),
    pruneEveryMs: PRUNE_EVERY_MS,
    storedAfterMs: STORED_AFTER_MS,
    isIndexFilled: () => isIndexFilled(config()),
  };
  return new Sweep(plan, { ...dependencies, repairs: dependencies.store });
}

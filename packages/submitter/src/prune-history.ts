import type { Clock, HistoryPruning, Logger } from "@quorate/ports";

/** In ms. Rows without a period stay for ever. */
export interface PruningPeriods {
  readonly intervalMs: number;
  readonly deliveriesMs?: number | undefined;
  readonly receiptsMs?: number | undefined;
}

interface PruningDependencies {
  readonly pruning: HistoryPruning;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Rows of one transaction. A delivery has up to 200 results to look up. */
const KINDS = [
  { period: "deliveriesMs", method: "pruneDeliveries", limit: 20 },
  { period: "receiptsMs", method: "pruneReceipts", limit: 1_000 },
] as const;

/** Between two transactions, so that a year's backlog leaves PostgreSQL to the submissions. */
const PAUSE_MS = 50;

/** Applies the retention that the operator has asked for, until aborted. It needs no leader, and never rejects. */
export async function pruneHistory(
  periods: PruningPeriods,
  { pruning, clock, logger }: PruningDependencies,
  options: { readonly signal: AbortSignal },
): Promise<void> {
  const run = async ({ period, method, limit }: (typeof KINDS)[number]): Promise<void> => {
    const olderThanMs = periods[period];
    if (olderThanMs === undefined) return;
    const setting = `retention.${period}`;
    while (!options.signal.aborted) {
      let pruned = 0;
      try {
        for (let count: number = limit; count === limit; ) {
          await clock.sleep(PAUSE_MS, options);
          count = await pruning[method]({ olderThanMs, limit }, options);
          pruned += count;
        }
      } catch (error) {
        if (options.signal.aborted) return;
        logger.error("pruning history failed, and is retried later", { setting, error });
      }
      if (pruned > 0) logger.info("history pruned", { setting, pruned });
      await clock.sleep(periods.intervalMs, options).catch(() => {});
    }
  };
  await Promise.all(KINDS.map(run));
}

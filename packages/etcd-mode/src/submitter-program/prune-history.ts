import type { Clock, HistoryPruning, Logger } from "@quorate/core/ports";
import { Job, type Options, type Problems } from "@quorate/core/runtime";

/**
 * The pruning interval and the retention periods, in ms. Without a period, those rows are kept for
 * ever.
 */
export interface PruningPeriods {
  readonly intervalMs: number;
  readonly deliveriesMs?: number | undefined;
  readonly receiptsMs?: number | undefined;
}

interface PruningDependencies {
  readonly pruning: HistoryPruning;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly problems: Problems;
}

/**
 * The kinds of rows to prune. `limit` is the number of rows per database transaction. It is low for
 * deliveries, because each has up to 200 results to look up.
 */
const KINDS = [
  { period: "deliveriesMs", method: "pruneDeliveries", limit: 20 },
  { period: "receiptsMs", method: "pruneReceipts", limit: 1_000 },
] as const;

/**
 * The pause between two transactions, so that pruning a year's backlog does not starve the
 * submissions.
 */
const PAUSE_MS = 50;

/** Returns one job for each configured retention period. The jobs need no leader election. */
export function pruningJobs(
  periods: PruningPeriods,
  dependencies: PruningDependencies,
): readonly Job[] {
  const { pruning, clock, logger } = dependencies;
  return KINDS.flatMap(({ period, method, limit }) => {
    const olderThanMs = periods[period];
    if (olderThanMs === undefined) return [];
    const setting = `retention.${period}`;
    const work = async (options: Options): Promise<void> => {
      let pruned = 0;
      for (let count: number = limit; count === limit;) {
        await clock.sleep(PAUSE_MS, options);
        count = await pruning[method]({ olderThanMs, limit }, options);
        pruned += count;
      }
      if (pruned > 0) logger.info("history pruned", { setting, pruned });
    };
    const name = `pruning history by ${setting}`;
    return new Job({ name, everyMs: () => periods.intervalMs, work, advisory: true }, dependencies);
  });
}

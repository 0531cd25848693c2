import { LIMITS, type TxId } from "@quorate/core";
import type { Clock, FindRecords, Logger, RecordPlace } from "@quorate/core/ports";
import { News, type Options } from "@quorate/core/runtime";

export interface PlaceSearchDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly findRecords: FindRecords;
  /** Whether the consensus log still needs this trustee's confirmation of the id. */
  readonly isAwaited: (txId: TxId) => boolean;
  /** Called once for each awaited id, whether or not its transaction was found. */
  readonly onSearched: (txIds: readonly TxId[], found: ReadonlyMap<TxId, RecordPlace>) => void;
}

/** Maximum time that a confirmation waits for the lookup of its chain transaction, in ms. */
const SEARCH_MS = 5_000;
const RETRY_MS = 1_000;

/**
 * Looks up the chain transactions of final results, before this trustee confirms them to the
 * consensus log.
 */
export class PlaceSearch {
  readonly #deps: PlaceSearchDependencies;
  /** The ids to look up, oldest first, each with its timeout on the monotonic clock. */
  readonly #waiting = new Map<TxId, number>();
  readonly #added = new News();

  constructor(dependencies: PlaceSearchDependencies) {
    this.#deps = dependencies;
  }

  add(txIds: readonly TxId[]): void {
    const untilMs = this.#deps.clock.monotonicMs() + SEARCH_MS;
    for (const txId of txIds) if (!this.#waiting.has(txId)) this.#waiting.set(txId, untilMs);
    this.#added.tell();
  }

  async run(options: Options): Promise<void> {
    const { isAwaited, onSearched } = this.#deps;
    while (!options.signal.aborted) {
      const [untilMs] = this.#waiting.values();
      if (untilMs === undefined) {
        await this.#added.next(options);
        continue;
      }
      const page = this.#waiting.keys().take(LIMITS.chainBatchMax).toArray();
      const awaited = page.filter(isAwaited);
      const found = awaited.length > 0 ? await this.#search(awaited, untilMs, options) : new Map();
      // After a timeout, give up only on the oldest ids. The others still have time left.
      const hasEnded = (txId: TxId): boolean =>
        found !== null || this.#waiting.get(txId) === untilMs;
      const searched = awaited.filter(hasEnded);
      if (searched.length > 0) onSearched(searched, found ?? new Map());
      for (const txId of page.filter(hasEnded)) this.#waiting.delete(txId);
    }
  }

  /**
   * Looks up the chain transactions that recorded these ids. Null if the chain has not answered in
   * time.
   */
  async #search(
    txIds: readonly TxId[],
    untilMs: number,
    options: Options,
  ): Promise<ReadonlyMap<TxId, RecordPlace> | null> {
    const { clock, logger, findRecords } = this.#deps;
    const leftMs = Math.ceil(untilMs - clock.monotonicMs());
    if (leftMs <= 0) return null;
    const late = new AbortController();
    const cancel = clock.schedule(leftMs, () => late.abort());
    const signal = AbortSignal.any([options.signal, late.signal]);
    try {
      while (!signal.aborted) {
        try {
          return await findRecords(txIds, { signal });
        } catch (error) {
          logger.debug("the transactions of final results can't be read", { error });
          await clock.sleep(RETRY_MS, { signal }).catch(() => {});
        }
      }
      return null;
    } finally {
      cancel();
    }
  }
}

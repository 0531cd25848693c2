import type { TxId } from "@quorate/core";
import type { Chain, Clock } from "@quorate/core/ports";
import { newestRecords } from "../../shared/contract/recent-records.ts";
import type { Options } from "../../shared/uses.ts";

export interface RecordedCheckDependencies {
  readonly clock: Clock;
  readonly chain: Pick<Chain, "recordsOf">;
  /**
   * Called with the results that the contract already holds, even if `recordedAmong` has timed out
   * by then.
   */
  readonly onRecorded: (txIds: readonly TxId[]) => void;
}

/**
 * Timeout, in ms, for checking whether the contract already holds a batch's results. `whileLikely`
 * applies while duplicates are expected (see `LIKELY_MS`). It is generous because a newly elected
 * leader may be too busy to process the reply for many seconds.
 */
const WAIT_MS = { usual: 250, whileLikely: 30_000 } as const;
/**
 * How long the longer timeout applies, in ms, after start-up or after finding a result that was
 * already recorded. More duplicates are likely then, for example because the database was restored.
 */
const LIKELY_MS = 60_000;
/**
 * For this many ms after a read found none of a batch's results in the contract, the check is
 * skipped.
 */
const FRESH_MS = 500;

/**
 * Finds queued results that the contract already holds, since sending them again would waste gas.
 * An unresponsive endpoint causes a long wait only for the first batch.
 */
export class RecordedCheck {
  readonly #deps: RecordedCheckDependencies;
  #likelyUntilMs: number;
  #isAnswering = true;
  #lacking = { txIds: new Set<TxId>(), atMs: Number.NEGATIVE_INFINITY };

  constructor(dependencies: RecordedCheckDependencies) {
    this.#deps = dependencies;
    this.#likelyUntilMs = dependencies.clock.monotonicMs() + LIKELY_MS;
  }

  /**
   * Notes that the contract had no record of these results.
   * @param atMs the time of that read, by the monotonic clock
   */
  noteLacking(txIds: readonly TxId[], atMs: number): void {
    this.#lacking = { txIds: new Set(txIds), atMs };
  }

  /**
   * @returns the ids that the contract holds, or an empty list if the endpoints fail or time out
   */
  async recordedAmong(txIds: readonly TxId[], options: Options): Promise<readonly TxId[]> {
    const { clock } = this.#deps;
    const isFresh = clock.monotonicMs() - this.#lacking.atMs < FRESH_MS;
    if (isFresh && txIds.every((txId) => this.#lacking.txIds.has(txId))) return [];
    const isWorthWaiting = this.#isAnswering && clock.monotonicMs() < this.#likelyUntilMs;
    const answer = Promise.withResolvers<readonly TxId[]>();
    const giveUp = (): void => answer.resolve([]);
    const cancel = clock.schedule(isWorthWaiting ? WAIT_MS.whileLikely : WAIT_MS.usual, giveUp);
    this.#read(txIds, options).then(answer.resolve, giveUp);
    const recorded = await answer.promise;
    cancel();
    options.signal.throwIfAborted();
    return recorded;
  }

  async #read(txIds: readonly TxId[], options: Options): Promise<readonly TxId[]> {
    const { chain, clock, onRecorded } = this.#deps;
    const startMs = clock.monotonicMs();
    this.#isAnswering = false;
    const read = (): ReturnType<typeof newestRecords> => newestRecords(chain, txIds, options);
    const records = await read().catch(read);
    this.#isAnswering = clock.monotonicMs() - startMs < WAIT_MS.whileLikely;
    const found = txIds.filter((_, i) => records[i]);
    if (found.length > 0) {
      this.#likelyUntilMs = clock.monotonicMs() + LIKELY_MS;
      onRecorded(found);
    }
    return found;
  }
}

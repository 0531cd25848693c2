/** The interval between two checkpoints under steady traffic, in ms. */
const INTERVAL_MS = 5_000;
/**
 * How many checkpoints may be made without delay after an idle period. A single id needs up to
 * three checkpoints from its first vote to its final result.
 */
const BURST = 4;

/**
 * A token bucket for checkpoints. Each one costs the cluster about N² signature checks and several
 * syncs on each node, however few entries it adds. Times are in ms of a monotonic clock.
 */
export class CheckpointPace {
  #dueMs = Number.NEGATIVE_INFINITY;

  /** When the next checkpoint may begin. It is at most `INTERVAL_MS` after the last one. */
  get dueMs(): number {
    return this.#dueMs;
  }

  /** Counts a checkpoint that begins now, even if it was not due. */
  take(nowMs: number): void {
    const fullBucketMs = nowMs - (BURST - 1) * INTERVAL_MS;
    this.#dueMs = Math.min(Math.max(this.#dueMs, fullBucketMs), nowMs) + INTERVAL_MS;
  }
}

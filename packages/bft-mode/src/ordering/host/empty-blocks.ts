import type { Clock } from "@quorate/core/ports";

/** The rate limit allows one empty block per this many ms. */
const REFILL_MS = 1_000;
/**
 * The burst of empty blocks that is allowed. Honest trustees need some too, to pass leadership to a
 * trustee that has work.
 */
const BURST_BLOCKS = 100;

/**
 * Rate-limits blocks that change nothing. Any trustee can request blocks, so without a limit a
 * Byzantine one could cause ten a second.
 */
export class EmptyBlocks {
  readonly #clock: Clock;
  /** When the full burst is available again, on the monotonic clock. */
  #refilledAtMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get areTooMany(): boolean {
    return this.#refilledAtMs - this.#clock.monotonicMs() > BURST_BLOCKS * REFILL_MS;
  }

  count(): void {
    const nowMs = this.#clock.monotonicMs();
    // Cap the debt, so that throttling ends a few seconds after the empty blocks stop.
    const latestMs = nowMs + (BURST_BLOCKS + 3) * REFILL_MS;
    this.#refilledAtMs = Math.min(Math.max(this.#refilledAtMs, nowMs) + REFILL_MS, latestMs);
  }
}

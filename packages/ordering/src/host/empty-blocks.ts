import type { Clock } from "@quorate/ports";

/** The allowance regains one empty block in this time. */
const REFILL_MS = 1_000;
/** Honest trustees need empty blocks too, to pass the lead to the one that has work. */
const BURST_BLOCKS = 100;

/**
 * Counts blocks that change nothing. Any trustee can ask for blocks, so without a limit a liar
 * could have ten made a second.
 */
export class EmptyBlocks {
  readonly #clock: Clock;
  /** When the allowance is whole again. */
  #refilledAtMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get areTooMany(): boolean {
    return this.#refilledAtMs - this.#clock.monotonicMs() > BURST_BLOCKS * REFILL_MS;
  }

  count(): void {
    const nowMs = this.#clock.monotonicMs();
    // The debt is capped, so the brake ends a few seconds after its cause.
    const latestMs = nowMs + (BURST_BLOCKS + 3) * REFILL_MS;
    this.#refilledAtMs = Math.min(Math.max(this.#refilledAtMs, nowMs) + REFILL_MS, latestMs);
  }
}

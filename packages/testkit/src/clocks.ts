import { assert } from "@quorate/core";
import type { AbortOptions, Clock } from "@quorate/core/ports";

interface Timer {
  readonly dueMs: number;
  readonly order: number;
  readonly fire: () => void;
}

/** A clock's `sleep`, made of its `schedule`. */
export function sleepOn(clock: Clock, ms: number, { signal }: AbortOptions = {}): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const cancel = clock.schedule(ms, () => {
      signal?.removeEventListener("abort", onAbort);
      resolve();
    });
    const onAbort = (): void => {
      cancel();
      reject(signal?.reason);
    };
    signal?.addEventListener("abort", onAbort, { once: true });
  });
}

/** The machine's clock, for real servers. */
export const realClock: Clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  sleep: (ms, options) => sleepOn(realClock, ms, options),
  schedule: (ms, callback) => {
    const timer = setTimeout(callback, ms);
    return () => clearTimeout(timer);
  },
};

// Taken now, so that a test runner's fake timers can't replace it.
const macrotask = setImmediate;

/**
 * Time that stands still until `advance`. Timers fire in the order of their due
 * times, then of their arming, each with the clock exactly at its due time, and
 * what a timer wakes runs to its next wait before the following timer fires.
 */
export class SimClock implements Clock {
  /** Sorted, with the next one to fire at the end. */
  readonly #timers: Timer[] = [];
  #armed = 0;
  #elapsedMs = 0;
  #wallOffsetMs: number;
  #advancing = false;

  /** @param startMs wall time at the start, in ms since the Unix epoch */
  constructor({ startMs = 1_700_000_000_000 } = {}) {
    this.#wallOffsetMs = startMs;
  }

  nowMs(): number {
    return this.#wallOffsetMs + this.#elapsedMs;
  }

  monotonicMs(): number {
    return this.#elapsedMs;
  }

  sleep(ms: number, options?: AbortOptions): Promise<void> {
    return sleepOn(this, ms, options);
  }

  schedule(ms: number, fire: () => void): () => void {
    assert(!Number.isNaN(ms), "a delay is a number");
    const timer = { dueMs: this.#elapsedMs + Math.max(0, ms), order: this.#armed++, fire };
    this.#timers.splice(this.#placeOf(timer), 0, timer);
    return () => {
      const place = this.#placeOf(timer);
      if (this.#timers[place] === timer) this.#timers.splice(place, 1);
    };
  }

  /** By binary search, for a simulated minute has tens of thousands of timers. */
  #placeOf({ dueMs, order }: Timer): number {
    let [low, high] = [0, this.#timers.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      const other = this.#timers[middle] as Timer;
      if (other.dueMs > dueMs || (other.dueMs === dueMs && other.order > order)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Milliseconds until the next timer; null when none is armed. */
  get untilNextMs(): number | null {
    const next = this.#timers.at(-1);
    return next === undefined ? null : next.dueMs - this.#elapsedMs;
  }

  /**
   * Lets time pass, and fires what comes due, timers armed on the way included.
   * Rejects with what a scheduled callback throws; the clock then stands at that timer.
   * @param ms from 0 up.
   */
  async advance(ms: number): Promise<void> {
    assert(ms >= 0, "time goes forward; jump() moves the wall clock");
    assert(!this.#advancing, "one advance at a time, or the order would be nobody's");
    this.#advancing = true;
    try {
      const untilMs = this.#elapsedMs + ms;
      await settle();
      while ((this.#timers.at(-1)?.dueMs ?? Infinity) <= untilMs) {
        const timer = this.#timers.pop() as Timer;
        this.#elapsedMs = timer.dueMs;
        timer.fire();
        await settle();
      }
      this.#elapsedMs = untilMs;
    } finally {
      this.#advancing = false;
    }
  }

  /** Moves the wall clock alone, as NTP or an operator would; no timer notices. */
  jump(ms: number): void {
    this.#wallOffsetMs += ms;
  }
}

/** Resolves when everything that is ready has run to its next wait. */
function settle(): Promise<void> {
  return new Promise((resolve) => void macrotask(resolve));
}

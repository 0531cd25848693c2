import type { Clock } from "@quorate/core/ports";
import { SCAN_LIMITS } from "../limits.ts";

/**
 * Minimum and maximum number of recent delays per endpoint. Their median is used, so a single
 * outlier causes no warning.
 */
const DELAYS = { min: 3, max: 5 } as const;

interface Lateness {
  /**
   * A block that another endpoint has reported as final but this one has not yet, and since when.
   */
  awaited: { readonly block: number; readonly sinceMs: number } | null;
  readonly delaysMs: number[];
}

/**
 * Measures how much later the slowest endpoint reports a block as final than the fastest. Different
 * trustees' observers vary by a similar amount, and a vote that misses the deadline aborts the
 * attempt.
 */
export class FinalitySpread {
  readonly #clock: Clock;
  readonly #endpoints = new Map<object, Lateness>();
  #newest = -1;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get spreadMs(): number {
    const medians = [...this.#endpoints.values()]
      .filter(({ delaysMs }) => delaysMs.length >= DELAYS.min)
      .map(({ delaysMs }) => lowerMedianOf(delaysMs));
    return Math.max(0, ...medians);
  }

  /** @param finals the final block of each endpoint that has just answered */
  note(finals: readonly { readonly endpoint: object; readonly value: number }[]): void {
    const nowMs = this.#clock.monotonicMs();
    const newest = Math.max(...finals.map(({ value }) => value));
    for (const { endpoint, value } of finals) {
      const late = this.#endpoints.get(endpoint) ?? { awaited: null, delaysMs: [] };
      this.#endpoints.set(endpoint, late);
      if (newest > this.#newest) late.awaited ??= { block: newest, sinceMs: nowMs };
      if (late.awaited === null) continue;
      const delayMs = nowMs - late.awaited.sinceMs;
      // Discard the sample: a stalled endpoint says nothing about the chain's normal spread.
      if (delayMs > SCAN_LIMITS.endpointBehindMsMax) late.awaited = null;
      else if (value >= late.awaited.block) {
        late.awaited = null;
        late.delaysMs.push(delayMs);
        if (late.delaysMs.length > DELAYS.max) late.delaysMs.shift();
      }
    }
    this.#newest = newest;
  }
}

function lowerMedianOf(values: readonly number[]): number {
  const middle = Math.floor((values.length - 1) / 2);
  return values.toSorted((a, b) => a - b)[middle] ?? 0;
}

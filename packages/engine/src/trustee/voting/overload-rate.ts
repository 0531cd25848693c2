import { RecentCount } from "../../shared/util/recent-count.ts";

/** Long enough to even out the bursts in which a busy cluster decides, in ms. */
const SPAN_MS = 15_000;
/** The rate is known once it has been measured for this many ms. */
const MEASURED_MS_MIN = 3_000;
/** A longer pause between two decisions is an outage or idleness, and counts only this many ms. */
const PAUSE_MS_MAX = 3_000;

/**
 * Measures how many ids the cluster decides while this node has more than it can take. At other
 * times the rate shows only the demand.
 */
export class OverloadRate {
  readonly #ids = new RecentCount(SPAN_MS);
  readonly #measuredMs = new RecentCount(SPAN_MS);
  #decidedAtMs: number | null = null;

  noteDecided(ids: number, isOverloaded: boolean, nowMs: number): void {
    const pauseMs = Math.min(nowMs - (this.#decidedAtMs ?? nowMs), PAUSE_MS_MAX);
    this.#decidedAtMs = nowMs;
    if (!isOverloaded) return;
    this.#ids.add(ids, nowMs);
    this.#measuredMs.add(pauseMs, nowMs);
  }

  /** In ids a second. Null unless an overload has lasted some seconds, and recently. */
  at(nowMs: number): number | null {
    const measuredMs = this.#measuredMs.at(nowMs);
    return measuredMs <= MEASURED_MS_MIN ? null : (1_000 * this.#ids.at(nowMs)) / measuredMs;
  }
}

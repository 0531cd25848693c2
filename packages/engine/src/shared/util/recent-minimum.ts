/** The smallest sample of the current and the previous period of `spanMs`. */
export class RecentMinimum {
  readonly #spanMs: number;
  /** The smallest sample by the number of its period. */
  readonly #byPeriod = new Map<number, number>();

  constructor(spanMs: number) {
    this.#spanMs = spanMs;
  }

  add(sample: number, nowMs: number): void {
    const period = this.#advance(nowMs);
    this.#byPeriod.set(period, Math.min(sample, this.#byPeriod.get(period) ?? sample));
  }

  /** Null if neither period has a sample. */
  at(nowMs: number): number | null {
    this.#advance(nowMs);
    return this.#byPeriod.size === 0 ? null : Math.min(...this.#byPeriod.values());
  }

  /** Forgets the older periods, and returns the current one. */
  #advance(nowMs: number): number {
    const period = Math.floor(nowMs / this.#spanMs);
    for (const known of this.#byPeriod.keys()) if (known < period - 1) this.#byPeriod.delete(known);
    return period;
  }
}

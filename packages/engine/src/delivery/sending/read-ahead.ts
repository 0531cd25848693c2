import type { Clock } from "@quorate/core/ports";

/**
 * Maximum age of a prefetched price or gas estimate, in ms. The prefetch runs while trustees sign a
 * batch, which normally takes much less time.
 */
const FRESH_MS = 2_000;

interface Begun<T> {
  readonly key: string;
  readonly atMs: number;
  readonly answer: Promise<T>;
}

/** Prefetches one read before it is needed. The answer is used at most once. */
export class ReadAhead<T> {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #begun: Begun<T> | null = null;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /**
   * Starts the read, unless an earlier one is still fresh.
   * @param key identifies what is read
   */
  begin(read: () => Promise<T>, key = ""): void {
    if (this.#fresh() !== null) return;
    const answer = read();
    // Avoid an unhandled rejection, since the answer may never be taken.
    answer.catch(() => {});
    this.#begun = { key, atMs: this.#clock.monotonicMs(), answer };
  }

  /** Returns the prefetched answer for this key if it is fresh, and otherwise reads now. */
  take(read: () => Promise<T>, key = ""): Promise<T> {
    const begun = this.#fresh();
    this.#begun = null;
    return begun?.key === key ? begun.answer : read();
  }

  #fresh(): Begun<T> | null {
    const begun = this.#begun;
    return begun !== null && this.#clock.monotonicMs() - begun.atMs < FRESH_MS ? begun : null;
  }
}

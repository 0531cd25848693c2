import type { Clock } from "@quorate/ports";

/** A price or an estimate that is older is read again, in ms. Trustees that keep up sign much sooner. */
const FRESH_MS = 2_000;

interface Begun<T> {
  readonly key: string;
  readonly atMs: number;
  readonly answer: Promise<T>;
}

/** One read that is begun before it is needed. Its answer is used at most once. */
export class ReadAhead<T> {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #begun: Begun<T> | null = null;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Does nothing while an earlier read is fresh. @param key names what is read */
  begin(read: () => Promise<T>, key = ""): void {
    if (this.#fresh() !== null) return;
    const answer = read();
    // It may never be taken.
    answer.catch(() => {});
    this.#begun = { key, atMs: this.#clock.monotonicMs(), answer };
  }

  /** The answer of the read that was begun under this key, if that is fresh. Else it reads now. */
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

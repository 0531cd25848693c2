/** Once this many samples wait, the lag is long, and only the oldest ones matter. */
const SAMPLES_MAX = 1_000;

/** Measures how far history is behind etcd in time, from samples of etcd's newest revision. */
export class HistoryLag {
  /** The sampled revisions that history lacks, oldest first. */
  #samples: { readonly revision: bigint; readonly seenMs: number }[] = [];

  /**
   * Takes a sample.
   * @param position the last revision in PostgreSQL, or null if this process copies none
   * @returns how long ago the oldest sampled revision that history lacks was seen, in ms
   */
  measure(newest: bigint, position: bigint | null, nowMs: number): number {
    if (this.#samples.length < SAMPLES_MAX) this.#samples.push({ revision: newest, seenMs: nowMs });
    this.#samples = this.#samples.filter(({ revision }) => revision > (position ?? newest));
    return nowMs - (this.#samples[0]?.seenMs ?? nowMs);
  }
}

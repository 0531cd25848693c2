/**
 * How many results go into one transaction. Halved when that was too large for a block or for every endpoint; it grows by
 * one with each full batch that is taken.
 */
export class BatchSize {
  readonly #most: number;
  #max: number;

  constructor(most: number) {
    this.#most = most;
    this.#max = most;
  }

  get max(): number {
    return this.#max;
  }

  noteRefused(size: number): void {
    this.#max = Math.max(1, Math.min(this.#max, Math.floor(size / 2)));
  }

  noteTaken(size: number): void {
    if (size >= this.#max && this.#max < this.#most) this.#max++;
  }
}

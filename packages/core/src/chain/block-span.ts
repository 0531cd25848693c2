/**
 * An `eth_getLogs` response with more logs than this is treated as possibly truncated, unless it
 * covers a single block. Some providers silently stop at 1,000 logs. The margin allows for callers
 * that count only some of the logs received.
 */
const LOGS_TRUSTED_MAX = 900;
/**
 * Target number of logs per request. It is well below the truncation limit, so that a busy chain's
 * blocks seldom have to be read twice.
 */
const LOGS_AIMED_AT = 450;
/**
 * A refused block range is forgotten after this many successful reads, because the cause may have
 * been an outage rather than a provider's limit.
 */
const REFUSAL_READS = 100;

/**
 * Chooses how many blocks to request in one `eth_getLogs` call. Providers' limits range from ten
 * blocks to none, and their error messages differ, so any failure narrows the span. The span
 * doubles until the first failure. After that it grows slowly, and at most halfway towards a width
 * that was refused.
 */
export class BlockSpan {
  readonly #blocksMax: number;
  #blocks: number;
  #growth = 2;
  #lastServed = 0;
  #widestServed = 0;
  #refusal: { readonly blocks: number; readsLeft: number } | null = null;

  constructor(firstBlocks = 1_000, blocksMax = 100_000) {
    this.#blocks = Math.min(firstBlocks, blocksMax);
    this.#blocksMax = blocksMax;
  }

  get blocks(): number {
    return this.#blocks;
  }

  /**
   * @returns false if the list of logs may be truncated. The caller must then read those blocks
   * again with the narrower span
   */
  onServed(blocks: number, logs: number): boolean {
    this.#lastServed = blocks;
    this.#widestServed = Math.max(this.#widestServed, blocks);
    if (this.#refusal !== null && --this.#refusal.readsLeft === 0) this.#refusal = null;
    const widest =
      this.#refusal === null ? this.#blocksMax : Math.floor((blocks + this.#refusal.blocks) / 2);
    if (blocks === this.#blocks) this.#blocks = Math.min(widest, Math.ceil(blocks * this.#growth));
    const fitting = Math.floor((blocks * LOGS_AIMED_AT) / logs);
    this.#blocks = Math.min(this.#blocks, Math.max(1, fitting));
    return logs <= LOGS_TRUSTED_MAX || blocks === 1;
  }

  onFailed(blocks: number): void {
    const half = Math.ceil(blocks / 2);
    this.#blocks = this.#lastServed > half && this.#lastServed < blocks ? this.#lastServed : half;
    this.#growth = 1.25;
    // A failure for a single block, or for a width that was served before, cannot be caused by a
    // range limit.
    if (blocks === 1) this.#refusal = null;
    else if (blocks > this.#widestServed) this.#refusal = { blocks, readsLeft: REFUSAL_READS };
  }
}

/** Some providers cut a list at 1,000 logs without an error, and a reader may count only some of them. */
const LOGS_TRUSTED_MAX = 900;
/** The next span is chosen for so many logs, so that a busy chain's events are seldom read twice. */
const LOGS_AIMED_AT = 450;
/** A refusal is forgotten after so many reads, because it may have been an outage and no limit. */
const REFUSAL_READS = 100;

/**
 * How many blocks to ask for in one `eth_getLogs`, for every reader of logs. Providers allow from ten
 * to all, and refuse more in many different words, so every failure narrows the span. It doubles until
 * the first failure. After that it grows slowly, and at most halfway to a width that was refused.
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

  /** @returns false if the list may have been cut: read those blocks again, in the narrower span */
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
    // No limit on ranges refuses a single block, or a width that was served before.
    if (blocks === 1) this.#refusal = null;
    else if (blocks > this.#widestServed) this.#refusal = { blocks, readsLeft: REFUSAL_READS };
  }
}

/** Blocks in one request. Some providers allow ten, others any number. */
const SPAN = { first: 1_000n, max: 100_000n } as const;
/** The next span is chosen for so many keys, so that a busy chain's events are seldom read twice. */
const KEYS_AIMED_AT = 450n;
/** A refusal is forgotten after so many reads, because it may have been an outage and no limit. */
const REFUSAL_READS = 100;

export const min = (a: bigint, b: bigint): bigint => (a < b ? a : b);

/**
 * How many blocks to ask for in one `eth_getLogs`. Endpoints refuse a wide range in many different
 * words, so every failure narrows the span. It then grows again, but not to a width that was refused.
 */
export class BlockSpan {
  #blocks: bigint = SPAN.first;
  #served = 0n;
  #refusal: { readonly blocks: bigint; readsLeft: number } | null = null;

  get blocks(): bigint {
    return this.#blocks;
  }

  onServed(blocks: bigint, keys: number): void {
    this.#served = blocks;
    if (this.#refusal !== null && --this.#refusal.readsLeft === 0) this.#refusal = null;
    const widest = this.#refusal === null ? SPAN.max : this.#refusal.blocks - 1n;
    if (blocks === this.#blocks) this.#blocks = min(widest, blocks + blocks / 4n + 1n);
    if (keys === 0) return;
    const fitting = (blocks * KEYS_AIMED_AT) / BigInt(keys);
    this.#blocks = min(this.#blocks, fitting > 0n ? fitting : 1n);
  }

  onFailed(blocks: bigint): void {
    const half = (blocks + 1n) / 2n;
    this.#blocks = this.#served > half && this.#served < blocks ? this.#served : half;
    // No limit refuses a single block.
    this.#refusal = blocks === 1n ? null : { blocks, readsLeft: REFUSAL_READS };
  }
}

import type { EvmAddress } from "@quorate/core";
import type { BlockRef, Chain, FinalityMode } from "@quorate/core/ports";
import { RecentRecords, recentBlock } from "../../shared/contract/recent-records.ts";
import type { Options } from "../../shared/uses.ts";

type Reads = Pick<Chain, "finalizedHead" | "blockAt" | "transactionCount" | "recordsOf">;

/**
 * Maximum remembered changes of the account's transaction count. There is at most one per block
 * that is not final yet, and no chain's finality lags by this many blocks.
 */
const SIGHTINGS_MAX = 5_000;

/**
 * Tracks the final block and its state, with agreement of the endpoints. A final block's state is
 * often pruned: full nodes keep 128 blocks of state, and finality can lag by 1,000 blocks. So state
 * is read only at recent blocks:
 * - The contract writes each key once and never deletes it. A record that is absent at a recent
 *   block was absent before too, and one that is present becomes final when that block does.
 * - A nonce count is final once the block at which it was read is final.
 */
export class Finality {
  readonly #mode: FinalityMode;
  readonly #address: EvmAddress;
  readonly #chain: Reads;
  #block: BlockRef | null = null;
  readonly records: RecentRecords;
  /**
   * Each change of the account's nonce count, with the block at which it was seen, oldest first.
   */
  #sightings: { readonly count: bigint; readonly block: BlockRef }[] = [];

  constructor(mode: FinalityMode, address: EvmAddress, chain: Reads) {
    this.#mode = mode;
    this.#address = address;
    this.#chain = chain;
    this.records = new RecentRecords(chain);
  }

  get mode(): FinalityMode {
    return this.#mode;
  }

  /** The newest final block as of the last `refresh`. Null while the chain has none. */
  get block(): BlockRef | null {
    return this.#block;
  }

  /** Asks which block is final now. */
  async refresh(options: Options): Promise<BlockRef | null> {
    this.#block = await this.#chain.finalizedHead(this.#mode, { ...options, agreed: true });
    return this.#block;
  }

  /**
   * How many of the account's nonces are used at `final`, based on the counts that this process has
   * seen.
   */
  async usedNonces(final: BlockRef, options: Options): Promise<bigint> {
    const agreed = { ...options, agreed: true };
    const block = await recentBlock(this.#chain, final, options);
    const count = await this.#chain.transactionCount(this.#address, block.number, agreed);
    const isNew = this.#sightings.at(-1)?.count !== count;
    if (isNew && this.#sightings.length < SIGHTINGS_MAX) this.#sightings.push({ count, block });
    const finalOnes = this.#sightings.filter((seen) => seen.block.number <= final.number);
    for (const seen of finalOnes.toReversed()) {
      const standing = await this.#chain.blockAt(seen.block.number, agreed);
      const isCanonical = standing?.hash === seen.block.hash;
      // Without a reorg the transaction count never falls, so older observations are no longer
      // needed.
      this.#sightings = this.#sightings.filter((other) =>
        isCanonical ? other.block.number >= seen.block.number : other !== seen,
      );
      if (isCanonical) return seen.count;
    }
    return 0n;
  }
}

import type { EvmAddress } from "@quorate/core";
import type { BlockRef, Chain, FinalityMode } from "@quorate/ports";
import type { Options } from "../../shared/uses.ts";
import { RecentRecords, recentBlock } from "../../shared/contract/recent-records.ts";

type Reads = Pick<Chain, "finalizedHead" | "blockAt" | "transactionCount" | "recordsOf">;

/** Looks in a row that must see another block before it counts: one endpoint may be on a fork for a moment. */
const LOOKS_TO_BELIEVE = 3;
/** Changes of a count between a final block and the head: each needs a block, and no chain's finality is further behind. */
const SIGHTINGS_MAX = 5_000;

/**
 * What is final, and what holds there, as endpoints agree. The state of a final block is often gone: full nodes keep that
 * of 128 blocks, and finality can be 1,000 blocks behind. So only recent blocks are asked for theirs:
 * - The contract writes each key once, and keeps it. What it does not hold at a recent block it did not hold before either, and
 *   what it holds there is final once that block is.
 * - A count of used nonces holds for good once the block at which it was seen is final.
 */
export class Finality {
  readonly #mode: FinalityMode;
  readonly #address: EvmAddress;
  readonly #chain: Reads;
  #block: BlockRef | null = null;
  /** The highest that ever counted as final, and how often in a row another block stood in its place. */
  #highest: BlockRef | null = null;
  #misses = 0;
  readonly records: RecentRecords;
  /** Each change of the count, with the block at which it was seen, oldest first. */
  #sightings: { readonly count: bigint; readonly block: BlockRef }[] = [];

  constructor(mode: FinalityMode, address: EvmAddress, chain: Reads) {
    this.#mode = mode;
    this.#address = address;
    this.#chain = chain;
    this.records = new RecentRecords(chain);
  }

  /** The newest final block when last asked; null while the chain names none. */
  get block(): BlockRef | null {
    return this.#block;
  }

  /** Asks which block is final now. */
  async refresh(options: Options): Promise<BlockRef | null> {
    this.#block = await this.#chain.finalizedHead(this.#mode, { ...options, agreed: true });
    return this.#block;
  }

  /**
   * Whether what counted as final stays. A deeper reorg than the configured finality takes back effects that were
   * confirmed: no program can mend that. It is said again until `noteBroken`.
   * @returns what left the chain; null when all is as it was
   */
  async findBroken(options: Options): Promise<string | null> {
    const final = this.#block;
    if (final === null) return null;
    const last = this.#highest ?? final;
    const now = await this.#chain.blockAt(last.number, { ...options, agreed: true });
    if (now === null || now.hash === last.hash) {
      this.#misses = 0;
      this.#highest = final.number > last.number ? final : last;
      return null;
    }
    if (++this.#misses < LOOKS_TO_BELIEVE) return null;
    return `block ${last.number} (${last.hash}) counted as final and is no longer on the chain`;
  }

  /** The break is on record: from here on the chain is followed as it is now. */
  noteBroken(): void {
    this.#misses = 0;
    this.#highest = this.#block;
  }

  /** How many nonces of the account are used at `final`, as far as this process saw it. */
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
      // On one chain a count never falls: what is older tells nothing more.
      this.#sightings = this.#sightings.filter((other) =>
        isCanonical ? other.block.number >= seen.block.number : other !== seen,
      );
      if (isCanonical) return seen.count;
    }
    return 0n;
  }
}

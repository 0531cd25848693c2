import type { Anchor, BlockRef, Chain, FinalityMode, ReadAnchorAt } from "@quorate/core/ports";
import type { Options } from "@quorate/core/runtime";
import { isSameAnchor } from "../replicated/reports.ts";

export interface AnchorWatchDependencies {
  readonly chain: Pick<Chain, "finalizedHead" | "blockAt">;
  readonly finality: FinalityMode;
  readonly readAnchorAt: ReadAnchorAt;
}

export interface Sighting {
  readonly anchor: Anchor;
  readonly block: BlockRef;
  readonly isFinal: boolean;
}

const HEAD: FinalityMode = { kind: "confirmations", blocks: 0 };

/**
 * Tracks the ledger anchor in the contract. Endpoints may have pruned the state of final blocks, so
 * it reads the anchor at the chain's head, and waits for that block to become final.
 */
export class AnchorWatch {
  readonly #deps: AnchorWatchDependencies;
  #seen: Sighting | null = null;

  constructor(dependencies: AnchorWatchDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Reads the last ledger checkpoint that is anchored in the contract. Null unless it covers more
   * than `knownSize` entries.
   * @throws ChainError
   */
  async read(knownSize: number, options: Options): Promise<Sighting | null> {
    const { chain, finality, readAnchorAt } = this.#deps;
    const agreed = { ...options, agreed: true };
    const block = await chain.finalizedHead(HEAD, agreed);
    if (block === null) return null;
    const anchor = await readAnchorAt(block.number, options);
    if (anchor.size <= knownSize) return null;
    if (this.#seen === null || !isSameAnchor(anchor, this.#seen.anchor))
      this.#seen = { anchor, block, isFinal: false };
    const seen = this.#seen;
    const final = await chain.finalizedHead(finality, agreed);
    if (final === null || final.number < seen.block.number) return seen;
    const isCanonical = (await chain.blockAt(seen.block.number, agreed))?.hash === seen.block.hash;
    this.#seen = isCanonical ? { ...seen, isFinal: true } : { anchor, block, isFinal: false };
    return this.#seen;
  }
}

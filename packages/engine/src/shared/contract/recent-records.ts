import { LIMITS, type TxId } from "@quorate/core";
import {
  type AbortOptions,
  type BlockRef,
  type Chain,
  ChainError,
  type ChainRecord,
  type FinalityMode,
} from "@quorate/ports";
import { growingLru } from "../util/lru.ts";

/** Endpoints keep the state of the newest 128 blocks; one that is a little behind the others has this one too. */
const RECENT: FinalityMode = { kind: "confirmations", blocks: 16 };

/**
 * A block that has its state still, and `final` below it or the same. The state of a final block is often gone: full nodes
 * keep that of 128 blocks, and finality can be 1,000 blocks behind.
 * @param near how far below a recent block the final one is read itself
 */
export async function recentBlock(
  chain: Pick<Chain, "finalizedHead">,
  final: BlockRef,
  options: AbortOptions,
  near = 0n,
): Promise<BlockRef> {
  const recent = await chain.finalizedHead(RECENT, { ...options, agreed: true });
  return recent !== null && recent.number > final.number + near ? recent : final;
}

/**
 * What the contract holds at its newest block. One endpoint's word keeps no result off the chain: where it says that something
 * is recorded, the others are asked too. One that is alone in saying so is set aside, and named in the log.
 */
export async function newestRecords(
  chain: Pick<Chain, "recordsOf">,
  txIds: readonly TxId[],
  options: AbortOptions,
): Promise<readonly (ChainRecord | null)[]> {
  const said = await chain.recordsOf(txIds, "latest", options);
  return said.every((record) => record === null)
    ? said
    : await chain.recordsOf(txIds, "latest", { ...options, agreed: true });
}

/**
 * The contract's records, as endpoints agree, read at a recent block. The contract writes each key once, and keeps it. What it
 * does not hold at a recent block it did not hold before either, and what it holds there is final once that block is.
 */
export class RecentRecords {
  readonly #chain: Pick<Chain, "finalizedHead" | "blockAt" | "recordsOf">;
  readonly #near: bigint;
  /** The block at which each record was seen first. It outlasts a reading of all that a node watches, or none would become final. */
  readonly #seen = growingLru<TxId, BlockRef>(2 * LIMITS.viewTransactionsMax);

  constructor(chain: Pick<Chain, "finalizedHead" | "blockAt" | "recordsOf">, near = 0n) {
    this.#chain = chain;
    this.#near = near;
  }

  /**
   * Each record with the number of the block at which it was seen: above `final` it is not final yet. The number that the
   * contract stored says nothing of that: on a chain above another one it is the other's.
   */
  async recordsOf(
    txIds: readonly TxId[],
    final: BlockRef,
    options: AbortOptions,
  ): Promise<readonly (ChainRecord | null)[]> {
    if (txIds.length === 0) return [];
    const agreed = { ...options, agreed: true };
    const readAt = async (near: bigint) => {
      const block = await recentBlock(this.#chain, final, options, near);
      return { block, records: await this.#chain.recordsOf(txIds, block.number, agreed) };
    };
    const { block, records } = await readAt(this.#near).catch((error: unknown) => {
      // Some endpoints keep only 64 states, and Ethereum's final block is deeper than that.
      const isPruned = error instanceof ChainError && error.code === "STATE_PRUNED";
      if (!isPruned || this.#near === 0n) throw error;
      return readAt(0n);
    });
    // Many are seen at one block, which is asked for once.
    const standing = new Map<bigint, BlockRef | null>();
    const seen: (ChainRecord | null)[] = [];
    for (const [i, txId] of txIds.entries()) {
      const record = records[i] ?? null;
      const first = record === null ? undefined : this.#seen.get(txId);
      if (first !== undefined && first.number <= final.number && !standing.has(first.number))
        standing.set(first.number, await this.#chain.blockAt(first.number, agreed));
      seen.push(record && { ...record, blockNumber: this.#seenAt(txId, block, final, standing) });
      // Absence at a block before the sighting does not contradict it.
      const seenAt = this.#seen.peek(txId)?.number ?? 0n;
      if (record === null && seenAt <= block.number) this.#seen.delete(txId);
    }
    return seen;
  }

  /** The lowest block that is known to hold a record which `block` holds. */
  #seenAt(
    txId: TxId,
    block: BlockRef,
    final: BlockRef,
    standing: ReadonlyMap<bigint, BlockRef | null>,
  ): bigint {
    if (block.number <= final.number) return block.number;
    const first = this.#seen.peek(txId);
    const isThere =
      first !== undefined &&
      first.number <= block.number &&
      (first.number > final.number || standing.get(first.number)?.hash === first.hash);
    if (isThere) return first.number;
    this.#seen.set(txId, block);
    return block.number;
  }
}

import type { AbortOptions, BlockRef, FinalityMode, Hex } from "@quorate/core/ports";
import {
  middleOf,
  readAgreed,
  readAgreedFinal,
  readSeveral,
  type Wait,
  waitForWorking,
} from "../client/agreement.ts";
import * as reads from "../client/chain-reads.ts";
import { EndpointPool, type PoolDependencies, passing } from "../client/endpoint-pool.ts";
import type { Rank } from "../rpc/budget.ts";
import { contractReaderOf } from "../rpc/contract-reader.ts";
import type { Quorum } from "../rpc/quorum.ts";
import type { ReadContract } from "../rpc/read-contract.ts";
import { readHeight } from "../rpc/rpc-shapes.ts";

export interface AgreedChainOptions {
  readonly rpcUrls: readonly string[];
  readonly chainId: number;
  /** Timeout of one RPC call, in ms. */
  readonly timeoutMs: number;
  readonly rank?: Rank | undefined;
  /** See `PoolOptions.needed`. */
  readonly needed?: number | undefined;
  /** See `PoolOptions.quorumAdvice`. */
  readonly quorumAdvice?: string | undefined;
}

const UNHEALTHY_MS = 10_000;

/** Reads a chain through a quorum of its endpoints. Each read may reject with a ChainError. */
export class AgreedChain {
  readonly chainId: number;
  readonly pool: EndpointPool;

  constructor(options: AgreedChainOptions, dependencies: PoolDependencies, quorum: Quorum) {
    this.chainId = options.chainId;
    this.pool = new EndpointPool({ ...options, unhealthyMs: UNHEALTHY_MS }, dependencies, quorum);
  }

  /** The newest block shared by the quorum of endpoints that answers first. */
  head(options: AbortOptions): Promise<BlockRef> {
    return this.#head(options);
  }

  /**
   * The newest block that any quorum has. Unlike `head` it waits for all working endpoints, because
   * a command reads only once, and a fast but stalled endpoint must not determine its block.
   */
  highestHead(options: AbortOptions): Promise<BlockRef> {
    return this.#head(options, waitForWorking);
  }

  /** Null while the chain has no final block. */
  finalBlock(mode: FinalityMode, options: AbortOptions): Promise<BlockRef | null> {
    return readAgreedFinal(this.pool, (call) => reads.finalBlock(call, mode), options);
  }

  /** The hash of the canonical block at a height. Null if there is none. */
  hashAt(number: bigint, options: AbortOptions): Promise<Hex | null> {
    return readAgreed(
      this.pool,
      "block",
      async (call) => (await reads.blockByNumber(call, number))?.hash ?? null,
      options,
    );
  }

  /** The time of the canonical block at a height, in seconds since the Unix epoch. */
  async timeAt(number: bigint, options: AbortOptions): Promise<number> {
    const time = await readAgreed(
      this.pool,
      "block",
      async (call) => (await reads.blockByNumber(call, number))?.timestampSeconds ?? null,
      options,
    );
    if (time === null) throw passing("RPC_DISAGREE", `the chain endpoints lack block ${number}`);
    return Number(time);
  }

  async balanceWei(address: string, options: AbortOptions): Promise<bigint> {
    return middleOf(
      await readSeveral(this.pool, (call) => reads.balanceOf(call, address), options),
    );
  }

  contractReader(options: AbortOptions): ReadContract {
    return (...asked) =>
      readAgreed(this.pool, "contract's state", (rpc) => contractReaderOf(rpc)(...asked), options);
  }

  async #head(options: AbortOptions, wait?: Wait): Promise<BlockRef> {
    const head = await readAgreedFinal(this.pool, reads.newestBlock, options, wait);
    if (head === null)
      throw passing(
        "RPC_DISAGREE",
        "no quorum of endpoints has a common block: check that the chain endpoints are in sync",
      );
    return head;
  }
}

/**
 * The newest block number according to one endpoint. Unlike `AgreedChain.head`, it works on a
 * source chain without EIP-1559.
 */
export async function newestBlockNumber({ pool }: AgreedChain): Promise<number> {
  return await pool.read(async (call) =>
    readHeight(await call("eth_blockNumber", []), "block number"),
  );
}

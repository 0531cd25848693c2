import type { AbortOptions, BlockRef, FinalityMode, Hex } from "@quorate/ports";
import { middleOf, readAgreed, readAgreedFinal, readSeveral } from "../client/agreement.ts";
import * as reads from "../client/chain-reads.ts";
import {
  createEndpointPool,
  type EndpointPool,
  passing,
  type PoolDependencies,
} from "../client/endpoint-pool.ts";
import type { ReadContract } from "../consumer/consumer-views.ts";
import { contractReaderOf } from "../consumer/read-consumer.ts";
import type { Rank } from "../rpc/budget.ts";

export interface AgreedChainOptions {
  readonly rpcUrls: readonly string[];
  readonly chainId: number;
  /** Bound of one RPC call, in ms. */
  readonly timeoutMs: number;
  readonly rank?: Rank | undefined;
  /** How many endpoints its user needs at least. Default: a pair. */
  readonly needed?: number | undefined;
}

const UNHEALTHY_MS = 10_000;

/** A chain as two of its endpoints report it, where two are configured. Each read may reject with a ChainError. */
export class AgreedChain {
  readonly pool: EndpointPool;

  constructor(options: AgreedChainOptions, dependencies: PoolDependencies) {
    this.pool = createEndpointPool({ ...options, unhealthyMs: UNHEALTHY_MS }, dependencies);
  }

  async head(options: AbortOptions): Promise<BlockRef> {
    const head = await readAgreedFinal(this.pool, reads.newestBlock, options);
    if (head === null) throw passing("RPC_DISAGREE", "no two chain endpoints have a common block");
    return head;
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
}

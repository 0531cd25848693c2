import { ordinaryCap } from "@quorate/core";
import { type AbortOptions, ChainError, type Fees, type Hex } from "@quorate/core/ports";
import { dataFeeWei } from "../client/data-fee.ts";
import { type EndpointPool, type PoolDependencies, passing } from "../client/endpoint-pool.ts";
import { createMarketReader, feesFor, type Market, priceOf } from "../client/fees.ts";
import { max } from "../rpc/figures.ts";
import { nullOn } from "../rpc/json-rpc.ts";
import { AgreedChain, type AgreedChainOptions } from "./agreed-chain.ts";
import { NONCES_UNDER_WAY_MAX } from "./plausible.ts";
import type { Call } from "./simulate.ts";
import { SlotSurcharge } from "./slot-surcharge.ts";

export interface AccountOptions extends AgreedChainOptions {
  /** The minimum tip, in gwei per gas. */
  readonly leastTipGwei?: number | undefined;
  /** The highest max fee that is ever offered, in wei per gas. */
  readonly feeCapWei: bigint;
  /**
   * The fee cap to use if only one of several endpoints reports a gas price, and no earlier price
   * came from two. If omitted, reading the fees fails in that case.
   */
  readonly loneCapWei?: bigint;
}

/** An unexpected transaction count is accepted once it has been reported for this many ms. */
export const COUNT_CONFIRMATION_MS = 10_000;

/** The account that a sender pays from, with its endpoints and current gas prices. */
export class Account {
  readonly address: Hex;
  readonly chain: AgreedChain;
  readonly pool: EndpointPool;
  readonly slotSurcharge: SlotSurcharge;
  readonly #minPriorityFeeWei: bigint;
  readonly #readMarket: ReturnType<typeof createMarketReader>;
  #feeCapWei: bigint;
  #cachedFees: Fees | null = null;
  #highestCount: bigint | null = null;
  #countJumpedMs: number | null = null;

  constructor(address: Hex, options: AccountOptions, dependencies: PoolDependencies) {
    const { feeCapWei, loneCapWei, leastTipGwei = 0 } = options;
    this.address = address;
    this.chain = new AgreedChain(options, dependencies, "pair");
    this.pool = this.chain.pool;
    this.slotSurcharge = new SlotSurcharge(this.pool, address);
    this.#minPriorityFeeWei = BigInt(Math.round(1e9 * leastTipGwei));
    this.#feeCapWei = feeCapWei;
    this.#readMarket = createMarketReader(
      this.pool,
      loneCapWei === undefined ? undefined : (market) => this.#believeOne(market, loneCapWei),
    );
  }

  get feeCapWei(): bigint {
    return this.#feeCapWei;
  }

  async readFees(options: AbortOptions): Promise<Fees> {
    return this.#feesFor(await this.#readMarket(options));
  }

  /** The market's fees, which are read at most once between two calls of `forgetFees`. */
  async marketFees(options: AbortOptions): Promise<Fees> {
    this.#cachedFees ??= await this.readFees(options);
    return this.#cachedFees;
  }

  forgetFees(): void {
    this.#cachedFees = null;
  }

  balanceWei(options: AbortOptions): Promise<bigint> {
    return this.chain.balanceWei(this.address, options);
  }

  /** What a rollup may charge for this call in addition to its gas, with headroom. */
  dataFeeWei(call: Call | null, options: AbortOptions): Promise<bigint> {
    return dataFeeWei(this.pool, call === null ? 0 : (call.data.length - 2) / 2, options);
  }

  /**
   * Compares a sole endpoint's transaction count with its earlier ones. A jump that persists is
   * accepted, because the earlier counts may have been the false ones.
   * @throws ChainError while the count is implausible
   */
  acceptCount(count: bigint): void {
    const { labels, clock } = this.pool;
    const highest = this.#highestCount ?? count;
    if (labels.length === 1 && count > highest + NONCES_UNDER_WAY_MAX) {
      this.#countJumpedMs ??= clock.monotonicMs();
      if (clock.monotonicMs() - this.#countJumpedMs < COUNT_CONFIRMATION_MS)
        throw passing(
          "RPC_ERROR",
          `endpoint ${labels.join()} reports an implausible nonce: eth_getTransactionCount of ${this.address} jumped from ${highest} to ${count}. It will be read again`,
        );
    }
    this.#countJumpedMs = null;
    this.#highestCount = max(highest, count);
  }

  #feesFor(market: Market): Fees {
    return feesFor(market, this.pool.tips.leastWei, { minPriorityFeeWei: this.#minPriorityFeeWei });
  }

  /**
   * Accepts a gas price from a single endpoint, under a lower fee cap. An offline endpoint must not
   * block a command, but the only remaining endpoint must not be able to dictate any price.
   */
  #believeOne(market: Market, loneCapWei: bigint): Market {
    const priceWei = priceOf(this.#feesFor(market));
    if (loneCapWei < this.#feeCapWei && priceWei > ordinaryCap(loneCapWei))
      throw passing(
        "RPC_ERROR",
        `gas costs ${Number(priceWei) / 1e9} gwei, but only one endpoint says so: wait until a second one answers, or name only that one in chain.rpcUrls. For anchors, sender.feeCapGwei lifts this limit`,
      );
    this.#feeCapWei = loneCapWei;
    return market;
  }
}

/** The result of a read, or null if the endpoints fail. */
export const unlessFailed = <T>(read: Promise<T>): Promise<T | null> =>
  read.catch(nullOn(ChainError));

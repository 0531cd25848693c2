import { bumpFees, capFees, chooseReplacement } from "@quorate/core";
import type { AbortOptions, Fees } from "@quorate/core/ports";
import { transferGas } from "../client/gas.ts";
import type { Account } from "./account.ts";
import type { SendPolicy } from "./policies.ts";
import type { Content, Slot } from "./slot.ts";

/** A transaction to sign. */
export interface Bid extends Content {
  readonly fees: Fees;
}

/**
 * Chooses the gas limit and fees of the next transaction for a nonce, according to a `SendPolicy`.
 * It signs and sends nothing.
 */
export class Bidder {
  readonly #account: Account;
  readonly #policy: SendPolicy;

  constructor(account: Account, policy: SendPolicy) {
    this.#account = account;
    this.#policy = policy;
  }

  async first(
    content: Content,
    nonce: bigint,
    isContested: boolean,
    options: AbortOptions,
  ): Promise<Bid> {
    const market = await this.#account.marketFees(options);
    const capWei = await this.#capWei(content, options);
    const wanted = this.#policy.fees.first({ nonce, isContested, market, capWei });
    return { ...content, fees: capFees(wanted, capWei) };
  }

  /**
   * Reads the gas limit and fees again for a transaction that was refused because of them.
   * @returns null unless the new values are more likely to be accepted
   */
  async repriced(slot: Slot, options: AbortOptions): Promise<Bid | null> {
    const { newest, pooledOffer } = slot;
    const content = await this.#revisedContent(slot, options);
    const market = await this.#account.marketFees(options);
    const capWei = await this.#capWei(content, options);
    const fees =
      pooledOffer === null ? capFees(market, capWei) : bumpFees(pooledOffer, market, capWei);
    if (fees === null) return null;
    const isCheaper = slot.isTooCostly && fees.maxFeePerGasWei < newest.fees.maxFeePerGasWei;
    return isCheaper || content.gasLimit !== newest.gasLimit ? { ...content, fees } : null;
  }

  /**
   * Lowers the max fee of a transaction that exceeds the endpoints' cap on its total cost.
   * @returns null unless all transactions for this nonce were refused, and the newest one because
   * of that cap
   */
  async lowered(slot: Slot, options: AbortOptions): Promise<Bid | null> {
    const { fees: rule } = this.#policy;
    const isRefused = slot.outcome?.kind === "cost-capped" && slot.pooledOffer === null;
    if (!isRefused || rule.lowered === undefined) return null;
    const { call, gasLimit, fees: refused } = slot.newest;
    const fees = rule.lowered(refused, await this.#account.marketFees(options));
    return fees === null ? null : { call, gasLimit, fees };
  }

  /**
   * Chooses a fee bump or a cancellation for an unmined transaction, by the same rules as the
   * submitter.
   * @param isHead true if all lower nonces are used
   * @returns null if no replacement is due, and `capped` if the fee cap leaves no room for one
   */
  async replacement(
    slot: Slot,
    isHead: boolean,
    options: AbortOptions,
  ): Promise<Bid | "capped" | null> {
    const { bumpAfterMs, cancelAfterMs = Number.POSITIVE_INFINITY, nonces } = this.#policy;
    const { offered, reaction } = slot;
    const nowMs = this.#account.pool.clock.monotonicMs();
    const hasWaited = nowMs - slot.signedMs >= bumpAfterMs;
    const mustOutbid = slot.outcome?.kind === "underpriced" && nonces.outbids === "at once";
    const isLate = hasWaited || mustOutbid;
    if (!isLate && reaction !== "offer-more") return null;

    const stuck = { slot, isHead, isPassedOver: isHead && hasWaited };
    const wanted = await this.#policy.fees.next(this.#account, stuck, options);
    const isEmpty = slot.newest.call === null;
    const isOverdue = nowMs - (slot.headSinceMs ?? nowMs) >= cancelAfterMs;
    const unmined = { offered, reaction, isEmpty, isDivisible: false, isHead, isLate, isOverdue };
    const kind = chooseReplacement(unmined, wanted);
    if (kind === null) return null;
    if (kind === "BUMP") return await this.#bump(slot, wanted, options);
    const fees = bumpFees(offered, wanted, this.#account.feeCapWei);
    return fees === null ? "capped" : { ...(await this.emptyTransfer(options)), fees };
  }

  async emptyTransfer(options: AbortOptions): Promise<Content> {
    const { pool, address } = this.#account;
    return { call: null, gasLimit: await transferGas(pool, address, options) };
  }

  async #bump(slot: Slot, wanted: Fees, options: AbortOptions): Promise<Bid | "capped"> {
    const content = await this.#revisedContent(slot, options);
    const fees = bumpFees(slot.offered, wanted, await this.#capWei(content, options));
    return fees === null ? "capped" : { ...content, fees };
  }

  async #revisedContent(slot: Slot, options: AbortOptions): Promise<Content> {
    const { call } = slot.newest;
    const gasLimit = call && (await this.#policy.gas.revise(this.#account, call, slot, options));
    return gasLimit === null ? await this.emptyTransfer(options) : { call, gasLimit };
  }

  #capWei(content: Content, options: AbortOptions): Promise<bigint> {
    return this.#policy.fees.capWei(this.#account, content, options);
  }
}

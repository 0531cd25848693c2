// The rules for a sender's gas fees: the first offer, and the replacements of an unmined
// transaction.

import { bumpFees, highestOffer, ordinaryCap } from "@quorate/core";
import type { AbortOptions, Fees } from "@quorate/core/ports";
import { priceOf, raisedMaxFee } from "../client/fees.ts";
import { max, min } from "../rpc/figures.ts";
import { type Account, unlessFailed } from "./account.ts";
import type { Content, Slot } from "./slot.ts";

/** The inputs for pricing this sender's first transaction at a nonce. */
export interface Opening {
  readonly nonce: bigint;
  /** True if another sender's transaction is pending at this nonce. */
  readonly isContested: boolean;
  readonly market: Fees;
  readonly capWei: bigint;
}

/** An unmined transaction that is due for a fee bump. */
export interface Stuck {
  readonly slot: Slot;
  /** True if all lower nonces are used. */
  readonly isHead: boolean;
  /**
   * True if the transaction has the next nonce, and has still not been mined after `bumpAfterMs`.
   */
  readonly isPassedOver: boolean;
}

export interface FeeRule {
  /** The fees that the account's balance must cover before a call is sent. */
  quoted(market: Fees): Fees;
  first(opening: Opening): Fees;
  /** The target fees for a replacement transaction. */
  next(account: Account, stuck: Stuck, options: AbortOptions): Promise<Fees>;
  /**
   * Lower fees for a transaction whose maximum cost the endpoints have refused. Null if the fees
   * can't go lower.
   */
  lowered?(refused: Fees, market: Fees): Fees | null;
  /** The highest max fee for this transaction, in wei per gas. */
  capWei(account: Account, content: Content, options: AbortOptions): Promise<bigint>;
  /** Tells the operator what to do when `capWei` prevents a replacement. */
  explainCap(account: Account): string;
}

/** The balance that a guardian's account keeps back for pauses. */
export interface Reserve {
  readonly wei: bigint;
  /** The gas limit of one pause. */
  readonly gasLimit: bigint;
}

/**
 * A quote covers this many doublings of the tip, for a call whose fees escalate. A chain may reveal
 * its minimum tip only by refusing a transaction.
 */
const RAISES_QUOTED = 3;
/** The base fee rises by at most an eighth from one block to the next (EIP-1559). */
const BASE_FEE_RISE_DIVISOR = 8n;

/**
 * Offers the market's fees, and stays far enough below the fee cap that a cancellation can still
 * outbid the transaction.
 */
export const MARKET_FEES: FeeRule = {
  quoted: (market) => market,
  first: ({ market }) => market,
  next: (account, _stuck, options) => account.marketFees(options),
  capWei: ({ feeCapWei }) => Promise.resolve(ordinaryCap(feeCapWei)),
  explainCap: ({ feeCapWei }) =>
    `a transaction can't be replaced within the fee cap of ${feeCapWei} wei per gas: wait, or raise the cap`,
};

/**
 * Like `MARKET_FEES`, but also raises the fees to meet an unconfigured minimum tip, or when one
 * endpoint has quoted too low a price.
 */
const URGENT_FEES: FeeRule = {
  ...MARKET_FEES,
  async next(account, { slot, isHead, isPassedOver }, options) {
    const { offered } = slot;
    // Gnosis rejects a low tip with a generic error. Raise the tip without waiting for the
    // operator to set `leastTipGwei`.
    const mayLackTip = isHead && slot.reaction === "offer-later" && !slot.mayBePooled;
    if (mayLackTip) account.pool.tips.refused(offered.maxPriorityFeePerGasWei, null);
    const market = await account.marketFees(options);
    const isRefused = slot.outcome?.kind === "fee-too-low";
    if (!isRefused && !isPassedOver) return market;
    const wei = await unlessFailed(raisedMaxFee(account.pool, { offered, isRefused }, options));
    if (wei === null || wei <= offered.maxFeePerGasWei) return market;
    return { ...market, maxFeePerGasWei: max(market.maxFeePerGasWei, wei) };
  },
};

/**
 * Like `URGENT_FEES`, but also lowers the max fee to fit an endpoint's cap on gas limit times max
 * fee, which a deployment can exceed. Each step halves the max fee's margin over the gas price, as
 * long as it still covers one block's rise of the base fee.
 */
export const COMMAND_FEES: FeeRule = {
  ...URGENT_FEES,
  lowered(refused, market) {
    const priceWei = priceOf(market);
    const baseFeeWei = market.maxFeePerGasWei - priceWei;
    const marginWei = (refused.maxFeePerGasWei - priceWei) / 2n;
    if (marginWei <= 0n || marginWei < baseFeeWei / BASE_FEE_RISE_DIVISOR) return null;
    return { ...market, maxFeePerGasWei: priceWei + marginWei };
  },
};

/**
 * Doubles the tip while the call is not mined, up to the fee cap and the account's balance.
 * @param rivalOffer returns the fees of another transaction that this process has signed for a
 * nonce
 */
export function escalatingFees(rivalOffer: (nonce: bigint) => Fees | null): FeeRule {
  return {
    quoted(market) {
      let offer = market;
      for (let raise = 0; raise < RAISES_QUOTED; raise++) offer = withDoubledTip(offer, market);
      return offer;
    },
    first({ nonce, isContested, market, capWei }) {
      // If the competing transaction's fees are unknown, assume the market's fees.
      const rival = rivalOffer(nonce) ?? (isContested ? market : null);
      return rival === null ? market : allInIfLast(outbidding(rival, market), capWei);
    },
    async next(account, stuck, options) {
      const { offered, outcome, newest } = stuck.slot;
      const urgent = await URGENT_FEES.next(account, stuck, options);
      const isOutbid = outcome?.kind === "underpriced";
      if (!isOutbid && !stuck.isPassedOver) return urgent;
      const market = await account.marketFees(options);
      const raised = isOutbid ? outbidding(offered, market) : withDoubledTip(offered, market);
      const capWei = await affordableCapWei(account, newest, options);
      const fees = bumpFees(offered, raised, capWei);
      return highestOffer([urgent, fees === null ? raised : allInIfLast(fees, capWei)]);
    },
    capWei: affordableCapWei,
    explainCap: ({ address }) =>
      `its transaction already offers the highest fee that the fee cap and the balance allow: raise the cap, or fund ${address}`,
  };
}

/**
 * The fee rule for a guardian's approvals. They never spend the balance reserved for pausing the
 * guard, and stay low enough for a pause to outbid them. If the balance can't be read, nothing is
 * signed.
 */
export function feesBesideReserve(
  readReserve: (options: AbortOptions) => Promise<Reserve>,
): FeeRule {
  return {
    ...URGENT_FEES,
    async capWei(account, { call, gasLimit }, options) {
      const [reserve, balanceWei, dataWei] = await Promise.all([
        readReserve(options),
        account.balanceWei(options),
        account.dataFeeWei(call, options),
      ]);
      const spendableWei = (balanceWei - dataWei - reserve.wei) / gasLimit;
      const pauseCapWei = min(account.feeCapWei, (balanceWei - dataWei) / reserve.gasLimit);
      return max(0n, min(spendableWei, ordinaryCap(pauseCapWei)));
    },
    explainCap: ({ address }) =>
      `its transaction can't offer a higher fee and still leave room for a pause transaction: wait, raise the fee cap, or fund ${address}`,
  };
}

async function affordableCapWei(
  account: Account,
  { call, gasLimit }: Content,
  options: AbortOptions,
): Promise<bigint> {
  const [balanceWei, dataWei] = await Promise.all([
    unlessFailed(account.balanceWei(options)),
    unlessFailed(account.dataFeeWei(call, options)),
  ]);
  const affordableWei = ((balanceWei ?? 0n) - (dataWei ?? 0n)) / gasLimit;
  // Ignore a balance too low for the current price: the endpoint may be lying, and a real shortfall
  // shows up as a refused transaction.
  const isCredible =
    affordableWei > 0n && affordableWei >= priceOf(await account.marketFees(options));
  return isCredible ? min(account.feeCapWei, affordableWei) : account.feeCapWei;
}

/**
 * A replacement must also raise the max fee, so an offer too close to the cap can never be
 * replaced. In that case, offer the whole cap as the tip.
 */
function allInIfLast(offer: Fees, capWei: bigint): Fees {
  if (offer.maxFeePerGasWei <= ordinaryCap(capWei)) return offer;
  return { maxFeePerGasWei: capWei, maxPriorityFeePerGasWei: capWei };
}

/** Twice the competing transaction's max fee and tip, and at least the market's fees. */
function outbidding(rival: Fees, market: Fees): Fees {
  const doubled = { ...rival, maxFeePerGasWei: 2n * rival.maxFeePerGasWei };
  return highestOffer([doubled, withDoubledTip(rival, market)]);
}

/**
 * The market's fees, with at least twice the previously offered tip. On a chain with free gas, the
 * fees stay zero.
 */
function withDoubledTip(offered: Fees, market: Fees): Fees {
  // A tip of a few wei would take dozens of doublings to matter.
  const tipWei = max(2n * offered.maxPriorityFeePerGasWei, market.maxFeePerGasWei / 8n);
  const moreWei = max(0n, tipWei - market.maxPriorityFeePerGasWei);
  return {
    maxFeePerGasWei: market.maxFeePerGasWei + moreWei,
    maxPriorityFeePerGasWei: market.maxPriorityFeePerGasWei + moreWei,
  };
}

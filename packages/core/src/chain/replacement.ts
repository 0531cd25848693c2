import { type FeeOffer, mayRaise } from "./fees.ts";

/**
 * How the sender reacts to an endpoint's reply to a transaction, besides resending the same bytes.
 * Replies only schedule work, and never decide a transaction's outcome.
 */
export type Reaction =
  /** Wait for the transaction to be mined, and raise its fees if that takes too long. */
  | "wait"
  /** Raise the fees to the current market price soon. */
  | "offer-more"
  /** Estimate the gas again, and replace the transaction soon. */
  | "more-gas"
  /** Cancel the transaction soon, so that its results can be sent in smaller batches. */
  | "less-gas"
  /**
   * Raise the fees if the outcome stays unknown. The transaction may have arrived, or may have been
   * too cheap.
   */
  | "offer-later"
  /** Cancel the transaction if it keeps being rejected. Higher fees would not help. */
  | "be-patient"
  /**
   * Do not replace the transaction. It is not in any pool, and a replacement would fail in the same
   * way.
   */
  | "nothing";

/** The reaction to each kind of `SendOutcome`. */
export const REACTIONS = {
  accepted: "wait",
  "already-known": "wait",
  "nonce-too-low": "wait",
  underpriced: "wait",
  "tip-too-low": "offer-more",
  "fee-too-low": "offer-more",
  "gas-too-low": "more-gas",
  "gas-too-high": "less-gas",
  "cost-capped": "less-gas",
  rejected: "be-patient",
  unknown: "offer-later",
  "insufficient-funds": "nothing",
  unreachable: "nothing",
} as const;

/** A nonce whose transaction has not been mined. */
export interface Unmined {
  /** The highest fees signed for this nonce so far. */
  readonly offered: FeeOffer;
  /**
   * The reaction to the endpoints' reply to the newest transaction. Null if they have not replied.
   */
  readonly reaction: Reaction | null;
  /** True if the nonce's newest transaction is a zero-value transfer that carries no results. */
  readonly isEmpty: boolean;
  /** The transaction's batch can be split and sent again if it needs too much gas. */
  readonly isDivisible: boolean;
  /** True if all lower nonces are used, so that this nonce is the next to be mined. */
  readonly isHead: boolean;
  /**
   * The nonce's newest transaction has waited for `bumpAfterMs`, or must outbid another at once.
   */
  readonly isLate: boolean;
  /** True if the nonce has waited for `cancelAfterMs`. The sender decides when that wait starts. */
  readonly isOverdue: boolean;
}

/**
 * Chooses how to replace an unmined transaction: with a repriced copy (BUMP), with an empty
 * transfer (CANCEL), or not yet (null).
 */
export function chooseReplacement(unmined: Unmined, market: FeeOffer): "BUMP" | "CANCEL" | null {
  const { offered, reaction, isHead } = unmined;
  const again = unmined.isEmpty ? "CANCEL" : "BUMP";
  // The batch needs too much gas. Cancel this transaction, so that its results can be resent in
  // smaller batches with new nonces.
  if (reaction === "less-gas" && again === "BUMP" && unmined.isDivisible) return "CANCEL";
  const isGivenUp = isHead && unmined.isOverdue;
  if (reaction === "more-gas" || reaction === "less-gas") return isGivenUp ? "CANCEL" : again;
  if (reaction === "nothing") return null;
  const isTipTooLow = offered.maxPriorityFeePerGasWei < market.maxPriorityFeePerGasWei;
  if (offered.maxFeePerGasWei < market.maxFeePerGasWei) return again;
  if (reaction === "offer-more" && isTipTooLow) return again;
  // Higher fees cannot help while a lower nonce is unmined, or on a chain where gas is free.
  if (!isHead || market.maxFeePerGasWei === 0n || !unmined.isLate) return null;
  if (isGivenUp && again === "BUMP") return "CANCEL";
  // A fee bump must leave room for a second raise, in case a cancellation has to outbid it later.
  if (!mayRaise(offered, market, again === "BUMP" ? 2 : 1)) return null;
  return reaction === "be-patient" && !isGivenUp ? null : again;
}

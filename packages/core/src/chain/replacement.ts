import { type FeeOffer, mayRaise } from "./fees.ts";

/** What an answer calls for, beside sending the same bytes again. Endpoints' words schedule work and decide nothing. */
export type Reaction =
  /** To wait for its block, and to offer more when that takes long. */
  | "wait"
  /** What the market asks now, soon. */
  | "offer-more"
  /** The gas estimated anew, soon. */
  | "more-gas"
  /** A smaller batch: the nonce is given up soon. */
  | "less-gas"
  /** To offer more when that lasts: it may have arrived, or have been too cheap. */
  | "offer-later"
  /** To give the nonce up when that lasts. More money does not help. */
  | "be-patient"
  /** Nothing: it is in no pool, and no other transaction would be. */
  | "nothing";

/** By the kind of a `SendOutcome`. */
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

/** A nonce whose transaction is in no block. */
export interface Unmined {
  /** The highest offer signed for it so far. */
  readonly offered: FeeOffer;
  /** What the endpoints' answer to its newest transaction calls for. Null while they said nothing. */
  readonly reaction: Reaction | null;
  /** Its newest transaction is an empty transfer. */
  readonly isEmpty: boolean;
  /** Its content can go again in another form, if it needs too much gas. */
  readonly isDivisible: boolean;
  /** All lower nonces are used. */
  readonly isHead: boolean;
  /** Its newest transaction has waited for `bumpAfterMs`. */
  readonly isLate: boolean;
  /** The nonce has waited for `cancelAfterMs`. */
  readonly isOverdue: boolean;
}

/** What is to take an unmined transaction's place: a better offer, an empty transfer, or nothing now. */
export function chooseReplacement(unmined: Unmined, market: FeeOffer): "BUMP" | "CANCEL" | null {
  const { offered, reaction, isHead } = unmined;
  const again = unmined.isEmpty ? "CANCEL" : "BUMP";
  // A smaller batch passes, and it needs a nonce of its own.
  if (reaction === "less-gas" && again === "BUMP" && unmined.isDivisible) return "CANCEL";
  const isGivenUp = isHead && unmined.isOverdue;
  if (reaction === "more-gas" || reaction === "less-gas") return isGivenUp ? "CANCEL" : again;
  if (reaction === "nothing") return null;
  const isTipTooLow = offered.maxPriorityFeePerGasWei < market.maxPriorityFeePerGasWei;
  if (offered.maxFeePerGasWei < market.maxFeePerGasWei) return again;
  if (reaction === "offer-more" && isTipTooLow) return again;
  // Behind the head of the line nothing can be mined, whatever it offers; and where gas is free no offer is better.
  if (!isHead || market.maxFeePerGasWei === 0n || !unmined.isLate) return null;
  if (isGivenUp && again === "BUMP") return "CANCEL";
  // A bump leaves room for the cancellation that may have to outbid it.
  if (!mayRaise(offered, market, again === "BUMP" ? 2 : 1)) return null;
  return reaction === "be-patient" && !isGivenUp ? null : again;
}

/** What an EIP-1559 transaction offers, in wei per gas. */
export interface FeeOffer {
  readonly maxFeePerGasWei: bigint;
  readonly maxPriorityFeePerGasWei: bigint;
}

// Pools ask for 10 % more of both fields before they replace a transaction; 12.5 % also suits the strictest of them.
const BUMP_NUMERATOR = 9n;
const BUMP_DENOMINATOR = 8n;

const larger = (a: bigint, b: bigint): bigint => (a > b ? a : b);
const smaller = (a: bigint, b: bigint): bigint => (a < b ? a : b);

/** An eighth more, rounded up: never less than 12.5 %, and more than nothing. */
function raised(wei: bigint): bigint {
  return wei === 0n ? 1n : (wei * BUMP_NUMERATOR + BUMP_DENOMINATOR - 1n) / BUMP_DENOMINATOR;
}

/**
 * The offer that replaces `previous`: at least 12.5 % more on BOTH fields, at least what the market asks, never above the cap.
 * Where gas is free it stays nothing.
 * @param previous the highest offer signed for the nonce so far, on each field
 * @param capWei most ever offered as max fee
 * @returns null when the cap leaves no room for a replacement that pools accept: a person must decide
 */
export function bumpFees(previous: FeeOffer, market: FeeOffer, capWei: bigint): FeeOffer | null {
  if (previous.maxFeePerGasWei === 0n && market.maxFeePerGasWei === 0n) return market;
  const leastTipWei = raised(previous.maxPriorityFeePerGasWei);
  const leastWei = larger(raised(previous.maxFeePerGasWei), leastTipWei);
  if (leastWei > capWei) return null;
  const least = { maxFeePerGasWei: leastWei, maxPriorityFeePerGasWei: leastTipWei };
  return capFees(highestOffer([least, market]), capWei);
}

/**
 * Whether an offer can be raised so often and still cost at most twice what the market asks. What does not move at that price
 * is not short of money.
 * @param market with twice the base fee in its max fee
 */
export function mayRaise(offered: FeeOffer, market: FeeOffer, times: number): boolean {
  const marketTipWei = market.maxPriorityFeePerGasWei;
  const baseFeeWei = (market.maxFeePerGasWei - marketTipWei) / 2n;
  let tipWei = offered.maxPriorityFeePerGasWei;
  for (let i = 0; i < times; i++) tipWei = raised(tipWei);
  return baseFeeWei + tipWei <= 2n * (baseFeeWei + marketTipWei);
}

/** The highest of each field: what a replacement must outbid, whichever attempt a pool holds. */
export function highestOffer(offers: readonly FeeOffer[]): FeeOffer {
  const highest = (field: keyof FeeOffer): bigint =>
    offers.map((offer) => offer[field]).reduce(larger, 0n);
  return {
    maxFeePerGasWei: highest("maxFeePerGasWei"),
    maxPriorityFeePerGasWei: highest("maxPriorityFeePerGasWei"),
  };
}

/**
 * What is signed at first, and what replaces it, stays an eighth below the cap: so there is always room for one
 * that cancels.
 */
export function ordinaryCap(capWei: bigint): bigint {
  return (capWei * BUMP_DENOMINATOR) / BUMP_NUMERATOR;
}

/** Cuts an offer at a cap. */
export function capFees(fees: FeeOffer, capWei: bigint): FeeOffer {
  const maxFeePerGasWei = smaller(fees.maxFeePerGasWei, capWei);
  // A tip above the max fee would make the transaction invalid.
  const maxPriorityFeePerGasWei = smaller(fees.maxPriorityFeePerGasWei, maxFeePerGasWei);
  return { maxFeePerGasWei, maxPriorityFeePerGasWei };
}

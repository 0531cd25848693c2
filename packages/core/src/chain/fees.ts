/** What an EIP-1559 transaction offers, in wei per gas. */
export interface FeeOffer {
  readonly maxFeePerGasWei: bigint;
  readonly maxPriorityFeePerGasWei: bigint;
}

// Transaction pools replace a transaction only if both fee fields rise by 10%. A rise of 12.5% also
// satisfies the strictest pools.
const BUMP_NUMERATOR = 9n;
const BUMP_DENOMINATOR = 8n;

const larger = (a: bigint, b: bigint): bigint => (a > b ? a : b);
const smaller = (a: bigint, b: bigint): bigint => (a < b ? a : b);

/** Raises a fee by 12.5%, rounded up. A fee of 0 becomes 1. */
function raised(wei: bigint): bigint {
  return wei === 0n ? 1n : (wei * BUMP_NUMERATOR + BUMP_DENOMINATOR - 1n) / BUMP_DENOMINATOR;
}

/**
 * The fees for a transaction that replaces `previous`: at least 12.5% higher in both fields, and at
 * least the market's fees, limited by the cap. On a chain with free gas the fees stay zero.
 * @param previous the highest value of each field signed for this nonce so far
 * @param capWei the upper limit for the max fee
 * @returns null if the cap is too low for a replacement that pools accept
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
 * Whether the fees can be raised `times` more times and still be at most twice the market price.
 * Going higher is pointless: a transaction that is not mined at that price is stuck for another
 * reason.
 * @param market the market's fees, whose max fee is twice the base fee plus the tip
 */
export function mayRaise(offered: FeeOffer, market: FeeOffer, times: number): boolean {
  const marketTipWei = market.maxPriorityFeePerGasWei;
  const baseFeeWei = (market.maxFeePerGasWei - marketTipWei) / 2n;
  let tipWei = offered.maxPriorityFeePerGasWei;
  for (let i = 0; i < times; i++) tipWei = raised(tipWei);
  return baseFeeWei + tipWei <= 2n * (baseFeeWei + marketTipWei);
}

/**
 * The maximum of each fee field over all offers. A replacement must outbid this, because a pool may
 * hold any earlier attempt.
 */
export function highestOffer(offers: readonly FeeOffer[]): FeeOffer {
  const highest = (field: keyof FeeOffer): bigint =>
    offers.map((offer) => offer[field]).reduce(larger, 0n);
  return {
    maxFeePerGasWei: highest("maxFeePerGasWei"),
    maxPriorityFeePerGasWei: highest("maxPriorityFeePerGasWei"),
  };
}

/**
 * The fee cap for original transactions and their fee bumps. It is 8/9 of the full cap, which
 * leaves room for a cancellation to outbid them by 12.5%.
 */
export function ordinaryCap(capWei: bigint): bigint {
  return (capWei * BUMP_DENOMINATOR) / BUMP_NUMERATOR;
}

/** Limits both fee fields to the cap. */
export function capFees(fees: FeeOffer, capWei: bigint): FeeOffer {
  const maxFeePerGasWei = smaller(fees.maxFeePerGasWei, capWei);
  // A tip above the max fee would make the transaction invalid.
  const maxPriorityFeePerGasWei = smaller(fees.maxPriorityFeePerGasWei, maxFeePerGasWei);
  return { maxFeePerGasWei, maxPriorityFeePerGasWei };
}

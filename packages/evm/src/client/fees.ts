import { isRecord } from "@quorate/core";
import type { AbortOptions, Fees } from "@quorate/core/ports";
import { ascending, max, min } from "../rpc/figures.ts";
import { malformed, nullOn, type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { pairOf } from "../rpc/quorum.ts";
import { quantityOrNull } from "../rpc/rpc-shapes.ts";
import { middleOf, readAvailable, readSeveral } from "./agreement.ts";
import { newestBlock } from "./chain-reads.ts";
import { type EndpointPool, passing, type Work } from "./endpoint-pool.ts";

/** How fees are chosen. */
export interface FeePolicy {
  /** Minimum tip to offer, in wei per gas. Default: whatever the chain requires. */
  readonly minPriorityFeeWei?: bigint | undefined;
}

// A max fee of twice the base fee lasts for about six full blocks in a row, each of which raises
// the base fee by at most 12.5 %.
const BASE_FEE_MULTIPLIER = 2n;
// How many recent blocks are sampled for tips. That is two minutes on Ethereum, and keeps the
// answer small.
const HISTORY_BLOCKS = 10;
// Sample each block's median tip, weighted by gas. That is enough to be included soon, without
// paying to be first.
const HISTORY_PERCENTILE = 50;
// If the endpoint suggests no tip, the base fee is divided by this number.
const TIP_SHARE_OF_BASE_FEE = 10n;
// A minimum tip that endpoints demand is accepted up to `ASKED_PRICES_MAX` times the market price,
// and always up to `ASKED_TIP_WEI`, which is twice the highest known minimum (Polygon's 25 gwei).
// An operator must configure anything higher.
const ASKED_PRICES_MAX = 10n;
const ASKED_TIP_WEI = 50_000_000_000n;

/**
 * The default fee cap of a command or an anchor if only one of several endpoints reports a gas
 * price: 100 gwei.
 */
export const LONE_CAP_WEI = 100_000_000_000n;

/**
 * A price above 100 gwei (`LONE_CAP_WEI`) is implausible if it exceeds both the endpoint's
 * `eth_gasPrice` and its newest base fee by this factor.
 */
const PRICE_MULTIPLE_MAX = 10n;
/** An implausible gas price on any chain: one whole coin per unit of gas. */
const PRICE_WEI_MAX = 10n ** 18n;

/** A chain's current gas prices, in wei per gas. */
export interface Market {
  /** The next block's base fee or, as a fallback, the newest block's. */
  readonly baseFeeWei: bigint;
  /** The typical tip in recent blocks. If there is none, the tip that the endpoint suggests. */
  readonly tipWei: bigint;
  /** The lowest of the sampled blocks' median tips. */
  readonly lowestTipWei: bigint;
}

/**
 * Computes the fees for a market: maxFee = 2 × base fee + tip. All may be zero on a chain with free
 * gas. The tip is the typical recent tip, but is capped at the base fee as long as some recent
 * block accepted that little. So the price is normally at most twice the base fee.
 * @param leastTipWei the minimum tip that endpoints have demanded in refusals
 */
export function feesFor(market: Market, leastTipWei: bigint, policy: FeePolicy = {}): Fees {
  const { baseFeeWei, tipWei, lowestTipWei } = market;
  const modest = min(tipWei, max(baseFeeWei, lowestTipWei));
  const credible = max(ASKED_PRICES_MAX * (baseFeeWei + tipWei), ASKED_TIP_WEI);
  const tip = max(modest, max(min(leastTipWei, credible), policy.minPriorityFeeWei ?? 0n));
  return { maxFeePerGasWei: BASE_FEE_MULTIPLIER * baseFeeWei + tip, maxPriorityFeePerGasWei: tip };
}

/** The expected gas price (base fee + tip) of fees that `feesFor` computed. */
export const priceOf = (fees: Fees): bigint =>
  (fees.maxFeePerGasWei + fees.maxPriorityFeePerGasWei) / 2n;

function refuseOne(): never {
  throw passing(
    "RPC_DISAGREE",
    "only one chain endpoint reports the gas price, and two must: the others do not answer",
  );
}

function marketOf(of: (figure: keyof Market) => bigint): Market {
  return { baseFeeWei: of("baseFeeWei"), tipWei: of("tipWei"), lowestTipWei: of("lowestTipWei") };
}

/**
 * Creates a function that reads gas prices from several endpoints, and takes the median of each
 * value. If only one endpoint answers, an attacker may have overloaded the others, so its prices
 * are capped at twice the last prices that came from two endpoints.
 * @param believeOne decides whether to accept a single endpoint's prices if there are no such
 * earlier prices
 * @throws ChainError as `believeOne` (by default RPC_DISAGREE), or as `readMarket`
 */
export function createMarketReader(
  pool: EndpointPool,
  believeOne: (market: Market) => Market = refuseOne,
) {
  let verified: Market | null = null;
  return async (options?: AbortOptions): Promise<Market> => {
    const markets = await readSeveral(pool, plausibleMarket(pool), options);
    const market = marketOf((figure) => middleOf(markets.map((one) => one[figure])));
    if (markets.length >= pairOf(pool.labels.length)) {
      verified = market;
      return market;
    }
    if (verified === null) return believeOne(market);
    const last = verified;
    return marketOf((figure) => min(market[figure], 2n * last[figure]));
  };
}

/**
 * A higher max fee for an offer that may be below the base fee. With two endpoints the first offer
 * used the lower quote, so this uses the higher: one endpoint must not be able to block a call. A
 * higher max fee costs nothing extra unless the base fee really is higher.
 * @param isRefused true if the endpoints refuse the offer because its max fee is too low
 * @returns at most the offered max fee if there is no reason to raise it
 */
export async function raisedMaxFee(
  pool: EndpointPool,
  { offered, isRefused }: { readonly offered: Fees; readonly isRefused: boolean },
  options: AbortOptions,
): Promise<bigint> {
  const markets = await readAvailable(pool, plausibleMarket(pool), options);
  const baseFeeWei = middleOf(
    markets.map((one) => one.baseFeeWei),
    "higher",
  );
  const doubledWei = 2n * offered.maxFeePerGasWei;
  if (baseFeeWei <= offered.maxFeePerGasWei) return isRefused ? min(doubledWei, LONE_CAP_WEI) : 0n;
  const quotedWei = BASE_FEE_MULTIPLIER * baseFeeWei + offered.maxPriorityFeePerGasWei;
  return min(quotedWei, max(doubledWei, LONE_CAP_WEI));
}

/**
 * Reads one endpoint's gas prices, and checks a high price against its `eth_gasPrice` and its
 * newest block. If both contradict the price, they are used instead. Failing the read would be
 * unsafe: anyone can inflate a quiet chain's fee history with a few transactions, and could then
 * delay a pause.
 */
function plausibleMarket(pool: EndpointPool): Work<Market> {
  return async (call, label) => {
    const market = await readMarket(call);
    const priceWei = priceOf(feesFor(market, 0n));
    if (priceWei <= LONE_CAP_WEI) return market;
    const field = 2n * market.baseFeeWei >= priceWei ? "base fee" : "priority fee";
    const implausible = `has an implausible ${field}, by which gas costs ${priceWei} wei`;
    const gasPriceWei = quantityOrNull(await call("eth_gasPrice", []).catch(nullOn(RpcFailure)));
    if (min(priceWei, gasPriceWei ?? priceWei) >= PRICE_WEI_MAX) throw malformed(implausible);
    if (gasPriceWei === null || priceWei <= PRICE_MULTIPLE_MAX * gasPriceWei) return market;
    const baseFeeWei = min(market.baseFeeWei, (await newestBlock(call)).baseFeePerGasWei);
    if (priceWei <= PRICE_MULTIPLE_MAX * baseFeeWei) return market;
    const reason = `its answer ${implausible}, so its eth_gasPrice of ${gasPriceWei} wei is used`;
    pool.outvoted(pool.labels.indexOf(label), reason);
    const tipWei = max(gasPriceWei - baseFeeWei, baseFeeWei / TIP_SHARE_OF_BASE_FEE);
    return { baseFeeWei, tipWei, lowestTipWei: tipWei };
  };
}

/**
 * Reads gas prices from one endpoint's fee history. If that is missing or unusable, it falls back
 * to the newest block and the endpoint's suggestions.
 * @throws RpcFailure if the endpoint has no newest block either; ChainError as `newestBlock`
 */
export async function readMarket(call: RpcCall): Promise<Market> {
  const history = await feeHistory(call);
  // A history of zeros can mean free gas or a chain without EIP-1559. The newest block tells which.
  const baseFeeWei = history.nextBaseFeeWei ?? (await newestBlock(call)).baseFeePerGasWei;
  const { tips } = history;
  // Take the upper median. A zero tip is ignored unless gas is free, because it comes from senders
  // who pay the block producer in another way.
  const middle = tips[Math.floor(tips.length / 2)] ?? null;
  const telling = middle !== null && (middle > 0n || baseFeeWei === 0n);
  const tipWei = telling ? middle : await suggestedTip(call, baseFeeWei);
  return { baseFeeWei, tipWei, lowestTipWei: tips[0] ?? tipWei };
}

/** As much of the fee history as can be read. Endpoints lack it, refuse it, or leave parts of it out. */
async function feeHistory(call: RpcCall) {
  const params = [`0x${HISTORY_BLOCKS.toString(16)}`, "latest", [HISTORY_PERCENTILE]];
  const answer = await call("eth_feeHistory", params).catch(nullOn(RpcFailure));
  const { baseFeePerGas, gasUsedRatio, reward } = isRecord(answer) ? answer : {};
  const next = quantityOrNull(listOf(baseFeePerGas).at(-1));
  const used = listOf(gasUsedRatio);
  const tips = listOf(reward)
    // Skip empty blocks, whose zero reward is not a real offer.
    .filter((_, index) => Number(used[index]) > 0)
    .flatMap((row) => quantityOrNull(listOf(row)[0]) ?? []);
  // Return the next base fee only if it is above zero, and the sorted tips of the non-empty blocks.
  return { nextBaseFeeWei: next === 0n ? null : next, tips: ascending(tips) };
}

/** The tip that the endpoint suggests, either directly or as `eth_gasPrice` minus the base fee. */
async function suggestedTip(call: RpcCall, baseFeeWei: bigint): Promise<bigint> {
  const tip = quantityOrNull(await call("eth_maxPriorityFeePerGas", []).catch(nullOn(RpcFailure)));
  if (tip !== null) return tip;
  const price = quantityOrNull(await call("eth_gasPrice", []).catch(nullOn(RpcFailure)));
  return price !== null && price >= baseFeeWei
    ? price - baseFeeWei
    : baseFeeWei / TIP_SHARE_OF_BASE_FEE;
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

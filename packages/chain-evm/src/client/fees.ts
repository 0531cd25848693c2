import { isRecord } from "@quorate/core";
import type { AbortOptions, Fees } from "@quorate/ports";
import { ascending, max, min } from "../rpc/figures.ts";
import { malformed, nullOn, type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { pairOf } from "../rpc/quorum.ts";
import { quantityOrNull } from "../rpc/rpc-shapes.ts";
import { middleOf, readAvailable, readSeveral } from "./agreement.ts";
import { newestBlock } from "./chain-reads.ts";
import { type EndpointPool, passing, type Work } from "./endpoint-pool.ts";

/** How fees are chosen. */
export interface FeePolicy {
  /** Least tip offered, in wei per gas. Default: what the chain asks for. */
  readonly minPriorityFeeWei?: bigint | undefined;
}

// Twice the base fee outlives six full blocks in a row (each raises it by at most 12.5 %).
const BASE_FEE_MULTIPLIER = 2n;
// Blocks whose tips are looked at: two minutes of the main network, and a short answer.
const HISTORY_BLOCKS = 10;
// Of each block the tip that half of its gas paid less than: enough to be taken soon, not to be first.
const HISTORY_PERCENTILE = 50;
// Where no endpoint has an idea of a tip: this share of the base fee.
const TIP_SHARE_OF_BASE_FEE = 10n;
// What endpoints were heard to ask for is believed up to so many times the market's price, and always up to twice the highest
// least tip of any known chain (Polygon: 25 gwei). Where more is true an operator sets it.
const ASKED_PRICES_MAX = 10n;
const ASKED_TIP_WEI = 50_000_000_000n;

/** One endpoint's word on the price of gas is believed up to 100 gwei, where no cap is set. */
export const LONE_CAP_WEI = 100_000_000_000n;

/** A price above `LONE_CAP_WEI` is implausible beyond this multiple of the same endpoint's other figures. */
const PRICE_MULTIPLE_MAX = 10n;
/** No chain asks a whole coin for one unit of gas. */
const PRICE_WEI_MAX = 10n ** 18n;

/** What a chain asks for at the moment, in wei per gas. */
export interface Market {
  /** Of the next block. */
  readonly baseFeeWei: bigint;
  /** What others pay. Where nobody does: what the endpoint suggests, which is the least that its own miner takes. */
  readonly tipWei: bigint;
  /** The lowest tip of the blocks that were looked at. */
  readonly lowestTipWei: bigint;
}

/**
 * Fees for a market: maxFee = 2 × base fee + tip. All may be zero, where gas is free.
 * The tip is what others pay, but no more than the base fee as long as blocks are seen to take less: so the price is at most
 * twice what the chain asks for.
 * @param leastTipWei what endpoints were heard to ask for
 */
export function feesFor(market: Market, leastTipWei: bigint, policy: FeePolicy = {}): Fees {
  const { baseFeeWei, tipWei, lowestTipWei } = market;
  const modest = min(tipWei, max(baseFeeWei, lowestTipWei));
  const credible = max(ASKED_PRICES_MAX * (baseFeeWei + tipWei), ASKED_TIP_WEI);
  const tip = max(modest, max(min(leastTipWei, credible), policy.minPriorityFeeWei ?? 0n));
  return { maxFeePerGasWei: BASE_FEE_MULTIPLIER * baseFeeWei + tip, maxPriorityFeePerGasWei: tip };
}

/** What gas costs by the fees of `feesFor`, whose max fee is twice the base fee, and the tip. */
export const priceOf = (fees: Fees): bigint =>
  (fees.maxFeePerGasWei + fees.maxPriorityFeePerGasWei) / 2n;

function refuseOne(): never {
  throw passing(
    "RPC_DISAGREE",
    "only one chain endpoint says what gas costs, and two must: the others do not answer",
  );
}

function marketOf(of: (figure: keyof Market) => bigint): Market {
  return { baseFeeWei: of("baseFeeWei"), tipWei: of("tipWei"), lowestTipWei: of("lowestTipWei") };
}

/**
 * Reads the market as several endpoints see it: of each figure the middle one. One that answers alone, where two or more are
 * configured, is believed up to twice what two supported last: the others may be busy because it wants them to be.
 * @param believeOne judges the market of one that answers alone when nothing was supported yet
 * @throws ChainError as `believeOne`, by default RPC_DISAGREE; as `readMarket`.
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
 * The max fee for an offer that may be below the base fee. Of two endpoints the lower one has named
 * the first, and it must not veto a call. A higher max fee costs nothing unless the base fee is higher.
 * @param isRefused no endpoint takes the offer, for its max fee
 * @returns no more than was offered if nothing speaks for more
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
 * Reads one endpoint's market, and checks a high price against its `eth_gasPrice` and its newest
 * block. Those replace a price that they contradict. Failing the read would be unsafe: anyone can
 * inflate a quiet chain's fee history with a few transactions, and could then hold up a pause.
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
 * The market by one endpoint: its fee history, and where that is missing or odd its newest block and its own suggestions.
 * @throws RpcFailure when it has no newest block either; ChainError as `newestBlock`.
 */
export async function readMarket(call: RpcCall): Promise<Market> {
  const history = await feeHistory(call);
  // Before EIP-1559 the history is made of zeros, and so is that of a chain without a base fee: the newest block tells.
  const baseFeeWei = history.nextBaseFeeWei ?? (await newestBlock(call)).baseFeePerGasWei;
  const { tips } = history;
  // The middle one, of two the higher. Where gas has a price, none at all is paid by those who pay the miner otherwise.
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
    // An empty block has a reward of zero, which nobody offered.
    .filter((_, index) => Number(used[index]) > 0)
    .flatMap((row) => quantityOrNull(listOf(row)[0]) ?? []);
  // A base fee that is known to be above zero; the tips of the blocks that had transactions.
  return { nextBaseFeeWei: next === 0n ? null : next, tips: ascending(tips) };
}

/** The endpoint's idea of a tip: by itself, or within its idea of a price. */
async function suggestedTip(call: RpcCall, baseFeeWei: bigint): Promise<bigint> {
  const tip = quantityOrNull(await call("eth_maxPriorityFeePerGas", []).catch(nullOn(RpcFailure)));
  if (tip !== null) return tip;
  const price = quantityOrNull(await call("eth_gasPrice", []).catch(nullOn(RpcFailure)));
  return price !== null && price >= baseFeeWei
    ? price - baseFeeWei
    : baseFeeWei / TIP_SHARE_OF_BASE_FEE;
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

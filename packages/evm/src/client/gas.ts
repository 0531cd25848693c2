import { type AbortOptions, ChainError, type ChainReceipt } from "@quorate/core/ports";
import { max, min } from "../rpc/figures.ts";
import { gather } from "../rpc/gather.ts";
import { isRefusal, nullOn } from "../rpc/json-rpc.ts";
import { readQuantity } from "../rpc/rpc-shapes.ts";
import { middleOf, readSeveral } from "./agreement.ts";
import { blockGasLimit } from "./chain-reads.ts";
import {
  answersOf,
  type EndpointPool,
  failuresOf,
  type Reply,
  summarize,
  type Work,
} from "./endpoint-pool.ts";
import { estimateResultGas } from "./result-gas.ts";

// Headroom above a gas estimate, because the state may change before the transaction is mined.
// Most chains do not charge for unused gas.
const GAS_HEADROOM_PERCENT = 120n;
const GAS_HEADROOM_CONSTANT = 20_000n;

// How long to wait for the other endpoints after two estimates, and after only one, in ms. A single
// estimate may be too low, and a transaction that runs out of gas still costs its fee.
const GAS_GRACE_MS = { two: 1_000, one: 4_000 } as const;

// The gas of a plain transfer on Ethereum. Rollups that charge for L1 data in gas need more.
const TRANSFER_GAS_MIN = 21_000n;
// A block of any chain fits at least this many empty transfers, so a larger estimate for one
// transfer must be wrong.
const TRANSFERS_PER_BLOCK_MIN = 100n;

/**
 * Maximum gas of one transaction on chains with EIP-7825. No RPC call tells whether a chain has
 * this cap. Since the Amsterdam fork it does not include the gas for new state (EIP-8037).
 */
export const TRANSACTION_GAS_CAP = 2n ** 24n;

/**
 * How much of its gas limit a transaction has reached. Since the Amsterdam fork, a transaction that
 * runs out of gas is charged at most `TRANSACTION_GAS_CAP`, even if its limit was higher.
 */
export function gasReached({ status, gasUsed }: ChainReceipt, gasLimit: bigint): bigint {
  return status === "reverted" && gasUsed === TRANSACTION_GAS_CAP ? gasLimit : gasUsed;
}

/** The gas limit for an estimate. */
export function withHeadroom(estimate: bigint): bigint {
  return (estimate * GAS_HEADROOM_PERCENT) / 100n + GAS_HEADROOM_CONSTANT;
}

/**
 * Asks every endpoint for a gas estimate.
 * @returns at least one estimate
 * @throws ChainError BATCH_TOO_LARGE if more endpoints report that than give an estimate, or
 * REVERTED if none gives an estimate and one reports a revert
 */
export async function gatherEstimates(
  pool: EndpointPool,
  estimate: Work<bigint>,
  { signal }: AbortOptions,
): Promise<readonly bigint[]> {
  const asked = pool.askAll(estimate, { signal });
  const afterAnswers = (count: number, graceMs: number): Promise<readonly Reply<bigint>[]> =>
    gather(asked, { enough: (there) => answersOf(there).length >= count, graceMs }, pool.clock);
  const usable = pool.labels.filter((_, i) => pool.whyAside(i) === null).length;
  const replies = await Promise.race([
    afterAnswers(usable >= 2 ? 2 : 1, GAS_GRACE_MS.two),
    afterAnswers(1, GAS_GRACE_MS.one),
  ]);
  const estimates = answersOf(replies).map(({ value }) => value);
  const failures = failuresOf(replies);
  const refusals = failures.map(({ error }) => error).filter((one) => one instanceof ChainError);
  // BATCH_TOO_LARGE takes precedence over a revert: a smaller batch may pass, and if not, the
  // revert will show then.
  const tooLarge = refusals.filter(({ code }) => code === "BATCH_TOO_LARGE");
  if (tooLarge.length > estimates.length) throw tooLarge[0];
  if (estimates.length > 0) return estimates;
  throw refusals.find(({ code }) => code === "REVERTED") ?? summarize(failures);
}

/**
 * The median gas estimate. Of two it takes the higher, because a transaction that runs out of gas
 * wastes its fee. But a single endpoint must not force a limit that can't be sent, so `room` and
 * `ceiling` bound the higher estimate.
 * @param room the largest gas limit that fits in a block, if known
 * @param ceiling the highest estimate that earlier receipts support, if there are any
 */
export function chooseEstimate(
  estimates: readonly bigint[],
  room: bigint | null,
  ceiling: bigint | null = null,
): bigint {
  const lower = middleOf(estimates, "lower");
  const higher = middleOf(estimates, "higher");
  const supported = max(lower, min(higher, ceiling ?? higher));
  return room === null || withHeadroom(supported) <= room ? supported : lower;
}

/**
 * The median estimate of the gas that one more result adds to a batch. Null if all endpoints refuse
 * to estimate it.
 */
export async function resultGas(
  pool: EndpointPool,
  address: string,
  options: AbortOptions,
): Promise<bigint | null> {
  const estimates = await readSeveral(pool, (call) => estimateResultGas(call, address), options);
  const named = estimates.filter((gas) => gas !== null);
  return named.length === 0 ? null : middleOf(named);
}

/**
 * The endpoints' median block gas limit, or null if none reports it. Of two it takes the higher: an
 * oversized batch is merely refused, whereas too low a limit could keep a batch from ever being
 * sent.
 */
export async function blockGas(
  pool: EndpointPool,
  { signal }: AbortOptions,
): Promise<bigint | null> {
  const limits = await readSeveral(pool, blockGasLimit, { signal }).catch(nullOn(ChainError));
  const named = (limits ?? []).filter((limit) => limit !== null);
  return named.length === 0 ? null : middleOf(named, "higher");
}

/**
 * The gas limit for an empty transfer to oneself, from several endpoints' estimates. If all refuse
 * to estimate it, the limit is Ethereum's 21,000. Earlier estimates are not cached.
 */
export async function transferGas(
  pool: EndpointPool,
  address: string,
  { signal }: AbortOptions,
): Promise<bigint> {
  const transfer = { from: address, to: address, value: "0x0" };
  const estimate: Work<bigint | null> = async (call) => {
    try {
      return readQuantity(await call("eth_estimateGas", [transfer]), "gas");
    } catch (error) {
      if (isRefusal(error)) return null;
      throw error;
    }
  };
  const estimates = await readSeveral(pool, estimate, { signal });
  const named = estimates.filter((gas) => gas !== null);
  const gas = named.length === 0 ? TRANSFER_GAS_MIN : middleOf(named);
  if (gas <= TRANSFER_GAS_MIN) return TRANSFER_GAS_MIN;
  // Gas above the minimum pays for L1 data, whose price varies, so allow twice as much of it.
  const wanted = TRANSFER_GAS_MIN + 2n * (gas - TRANSFER_GAS_MIN);
  const limit = await blockGas(pool, { signal });
  const most = limit === null ? wanted : limit / TRANSFERS_PER_BLOCK_MIN;
  return max(min(wanted, most), TRANSFER_GAS_MIN);
}

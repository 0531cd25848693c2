import { type AbortOptions, ChainError } from "@quorate/ports";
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

// The state may change between an estimate and its block. Gas that is not used is not paid for.
const GAS_HEADROOM_PERCENT = 120n;
const GAS_HEADROOM_CONSTANT = 20_000n;

// How long the other endpoints are waited for once two have an estimate, and once only one has, in ms.
// A lone estimate may be too low, and a transaction that runs out of gas is paid for.
const GAS_GRACE_MS = { two: 1_000, one: 4_000 } as const;

// What every transaction costs on Ethereum. Chains that charge for data on another chain ask for more.
const TRANSFER_GAS_MIN = 21_000n;
// Every chain has room for so many empty transfers in a block. One that needs more gas is an error, or a lie.
const TRANSFERS_PER_BLOCK_MIN = 100n;

/** The gas limit for an estimate. */
export function withHeadroom(estimate: bigint): bigint {
  return (estimate * GAS_HEADROOM_PERCENT) / 100n + GAS_HEADROOM_CONSTANT;
}

/**
 * Asks every endpoint for an estimate.
 * @returns at least one
 * @throws ChainError BATCH_TOO_LARGE when more endpoints say so than have an estimate; REVERTED when
 * none has an estimate and one says that the contract refuses.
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
  // Before a revert: a smaller batch may pass, or be refused by the contract in its turn.
  const tooLarge = refusals.filter(({ code }) => code === "BATCH_TOO_LARGE");
  if (tooLarge.length > estimates.length) throw tooLarge[0];
  if (estimates.length > 0) return estimates;
  throw refusals.find(({ code }) => code === "REVERTED") ?? summarize(failures);
}

/**
 * The median estimate. Of two it is the higher one, because too little gas is paid for in vain. But
 * one endpoint alone must not demand a limit that can't be sent, so two bounds apply to its word.
 * @param room the largest limit that fits a block, if known
 * @param ceiling the most that receipts support, if there are any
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

/** What one more result adds to a batch, as several endpoints estimate it; null if all refuse to. */
export async function resultGas(
  pool: EndpointPool,
  address: string,
  options: AbortOptions,
): Promise<bigint | null> {
  const estimates = await readSeveral(pool, (call) => estimateResultGas(call, address), options);
  const named = estimates.filter((gas) => gas !== null);
  return named.length === 0 ? null : middleOf(named);
}

/** The gas of a block as several endpoints name it; null when none does. Of two the higher: a batch too many is refused, one too few never sent. */
export async function blockGas(
  pool: EndpointPool,
  { signal }: AbortOptions,
): Promise<bigint | null> {
  const limits = await readSeveral(pool, blockGasLimit, { signal }).catch(nullOn(ChainError));
  const named = (limits ?? []).filter((limit) => limit !== null);
  return named.length === 0 ? null : middleOf(named, "higher");
}

/**
 * The gas limit of a transfer of nothing to oneself, as several endpoints estimate it. Where they refuse to, it is what
 * Ethereum asks for: what an endpoint said once is not remembered.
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
  // What is above the minimum pays for data at a price that moves: room for twice as much.
  const wanted = TRANSFER_GAS_MIN + 2n * (gas - TRANSFER_GAS_MIN);
  const limit = await blockGas(pool, { signal });
  const most = limit === null ? wanted : limit / TRANSFERS_PER_BLOCK_MIN;
  return max(min(wanted, most), TRANSFER_GAS_MIN);
}

// Sanity bounds for the numbers that a sender signs. A number beyond its bound is treated as a
// malformed answer, so its endpoint is reported as faulty, and the other endpoints' answers are
// used.

import { LIMITS } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { blockGasLimit, estimateGas, transactionCountAt } from "../client/chain-reads.ts";
import { malformed, type RpcCall } from "../rpc/json-rpc.ts";

/**
 * Maximum plausible number of an account's pending transactions, or of those mined between two
 * polls.
 */
export const NONCES_UNDER_WAY_MAX = BigInt(LIMITS.nonceWindowMax + LIMITS.pooledNoncesMax);
/** An account that sends a transaction every second needs 31 years to reach this nonce. */
const NONCE_MAX = 999_999_999n;
/** Minimum plausible gas estimate. It is far below 21,000, because forks reprice transactions. */
const GAS_MIN = 1_000n;
/**
 * A gas estimate up to this value fits a block of any chain, so it is accepted without reading the
 * block gas limit.
 */
const GAS_UNCHECKED_MAX = 1_000_000n;
/** The block gas limit to assume if an endpoint's headers lack that field, or set it to zero. */
const BLOCK_GAS_ASSUMED = 100_000_000n;

/** One endpoint's transaction count. @throws RpcFailure if it is implausible */
export async function plausibleCount(
  rpc: RpcCall,
  address: Hex,
  at: "latest" | "pending" | bigint,
): Promise<bigint> {
  const count = await transactionCountAt(rpc, address, at);
  const implausible = `to eth_getTransactionCount is an implausible nonce, ${count}`;
  if (count > NONCE_MAX) throw malformed(implausible);
  if (at !== "pending" || count <= NONCES_UNDER_WAY_MAX) return count;
  const mined = await transactionCountAt(rpc, address, "latest");
  if (count <= mined + NONCES_UNDER_WAY_MAX) return count;
  throw malformed(`${implausible}: only ${mined} transactions of ${address} are mined`);
}

/** One endpoint's gas estimate. @throws RpcFailure if it is implausible; ChainError as `estimateGas` */
export async function plausibleEstimate(
  rpc: RpcCall,
  transaction: Parameters<typeof estimateGas>[1],
): Promise<bigint> {
  const gas = await estimateGas(rpc, transaction);
  const implausible = `to eth_estimateGas is an implausible gas limit, ${gas}`;
  if (gas < GAS_MIN) throw malformed(implausible);
  if (gas <= GAS_UNCHECKED_MAX) return gas;
  const named = await blockGasLimit(rpc);
  const blockGas = named === null || named === 0n ? BLOCK_GAS_ASSUMED : named;
  if (gas <= blockGas) return gas;
  throw malformed(`${implausible}: a block holds at most ${blockGas} gas`);
}

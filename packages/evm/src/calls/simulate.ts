import type { EvmAddress } from "@quorate/core";
import { type AbortOptions, ChainError, type Hex } from "@quorate/core/ports";
import type { estimateGas } from "../client/chain-reads.ts";
import type { EndpointPool } from "../client/endpoint-pool.ts";
import { chooseEstimate, gatherEstimates } from "../client/gas.ts";
import { min } from "../rpc/figures.ts";
import { addressHex } from "../rpc/hex.ts";
import { isRefusal, type RpcCall } from "../rpc/json-rpc.ts";
import { quantity } from "../rpc/rpc-shapes.ts";
import { plausibleEstimate } from "./plausible.ts";

export interface Call {
  /** Null deploys `data` as a contract. Only a local key can sign a deployment. */
  readonly to: EvmAddress | null;
  readonly data: Hex;
  /**
   * A fixed nonce, for a call that is not idempotent and must not be repeated under another nonce.
   * Default: the lowest free nonce.
   */
  readonly nonce?: bigint;
}

export interface Refusal {
  readonly kind: "refused";
  readonly reason: string;
}

export type Simulation =
  | { readonly kind: "passes"; readonly gasNeeded: bigint; readonly gasLimit: bigint }
  /** The call succeeds on the newest block, but reverts after the pending transactions. */
  | { readonly kind: "preempted" }
  | Refusal;

/** A call as `eth_estimateGas` takes it. */
export const transactionOf = (
  from: Hex,
  { to, data }: Call,
): Parameters<typeof estimateGas>[1] => ({
  from,
  data,
  ...(to !== null && { to: addressHex(to) }),
});

/** Whether one endpoint runs a transaction on this block without a revert. */
export function passesAt(rpc: RpcCall, transaction: object, block: string): Promise<boolean> {
  return rpc("eth_call", [transaction, block]).then(
    () => true,
    (failure: unknown) => (isRefusal(failure) ? false : Promise.reject(failure)),
  );
}

/**
 * Simulates a call at the endpoints. A call that needs more than `gasMax` is refused.
 * @throws ChainError
 */
export async function simulate(
  pool: EndpointPool,
  call: Call,
  { from, gasMax = null }: { readonly from: Hex; readonly gasMax?: bigint | null | undefined },
  options: AbortOptions,
): Promise<Simulation> {
  const limit = gasMax === null ? {} : { gas: quantity(gasMax) };
  const transaction = { ...transactionOf(from, call), ...limit };
  const tooCostly: Refusal = {
    kind: "refused",
    reason: `it needs more than ${gasMax ?? "a block's"} gas`,
  };
  try {
    const estimates = await gatherEstimates(
      pool,
      (rpc) => plausibleEstimate(rpc, transaction),
      options,
    );
    const needed = chooseEstimate(estimates, gasMax);
    if (gasMax !== null && needed > gasMax) return tooCostly;
    // Allow twice the estimate, because the call may take another branch when it is mined. For
    // example, a guard may pay a deposit that it only timelocked in the simulation.
    const wanted = 2n * needed;
    return { kind: "passes", gasNeeded: needed, gasLimit: min(wanted, gasMax ?? wanted) };
  } catch (error) {
    if (!(error instanceof ChainError)) throw error;
    if (error.code === "BATCH_TOO_LARGE") return tooCostly;
    if (error.code !== "REVERTED") throw error;
    // Some clients estimate on their pending block, which may hold this very call.
    const isPreempted = await pool.read((rpc) => passesAt(rpc, transaction, "latest"), options);
    return isPreempted ? { kind: "preempted" } : { kind: "refused", reason: error.message };
  }
}

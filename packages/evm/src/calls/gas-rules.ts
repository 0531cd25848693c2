// How a sender chooses gas limits, at first and when it signs a call again.

import type { AbortOptions } from "@quorate/core/ports";
import { middleOf, readAgreed } from "../client/agreement.ts";
import type { Work } from "../client/endpoint-pool.ts";
import { gatherEstimates } from "../client/gas.ts";
import { max, min } from "../rpc/figures.ts";
import { quantity } from "../rpc/rpc-shapes.ts";
import { type Account, unlessFailed } from "./account.ts";
import { plausibleEstimate } from "./plausible.ts";
import { type Call, passesAt, type Simulation, simulate, transactionOf } from "./simulate.ts";
import type { Slot } from "./slot.ts";

export interface GasRule {
  simulate(account: Account, call: Call, options: AbortOptions): Promise<Simulation>;
  /**
   * The gas limit for a replacement transaction. Null if the call is no longer needed and should be
   * cancelled.
   */
  revise(account: Account, call: Call, slot: Slot, options: AbortOptions): Promise<bigint | null>;
}

/**
 * An unconfirmed estimate can raise a known gas limit by at most this factor. The factor is large
 * because rollups charge for data in gas.
 */
const UNCONFIRMED_MULTIPLE_MAX = 10n;

/**
 * Takes the gas limit from the endpoints' simulation. A call that needs more than `gasMax` is
 * refused.
 */
export function simulatedGas(gasMax: bigint | null): GasRule {
  const run: GasRule["simulate"] = ({ pool, address }, call, options) =>
    simulate(pool, call, { from: address, gasMax }, options);
  return {
    simulate: run,
    async revise(account, call, slot, options) {
      const { gasLimit } = slot.newest;
      const simulation = await unlessFailed(run(account, call, options));
      if (simulation?.kind === "refused") return null;
      // If the simulation is inconclusive, keep the gas limit instead of failing, because a stuck
      // nonce blocks all later ones.
      if (simulation?.kind !== "passes" || !slot.isMispriced) return gasLimit;
      return slot.isTooCostly
        ? min(gasLimit, simulation.gasLimit)
        : max(gasLimit, simulation.gasLimit);
    },
  };
}

/**
 * The gas rule for a call whose cost on Ethereum is known. Estimates can only raise the limit above
 * that minimum, and the call is never cancelled. `simulate` rejects with REVERTED if the contract
 * refuses the call.
 */
export function knownGas(
  minimumOf: (account: Account, call: Call, options: AbortOptions) => Promise<bigint>,
): GasRule {
  return {
    async simulate(account, call, options) {
      return await chooseLimits(account, call, await minimumOf(account, call, options), options);
    },
    async revise(account, call, slot, options) {
      const { gasLimit } = slot.newest;
      const minimum = await minimumOf(account, call, options);
      const limits = await unlessFailed(readLimits(account, call, options));
      const estimated = limits === null ? gasLimit : max(minimum, middleOf(limits));
      if (slot.outcome?.kind === "gas-too-low")
        return estimated > gasLimit ? estimated : 2n * gasLimit;
      // A chain may refuse a low gas limit with an error text that we don't recognize.
      if (slot.outcome?.kind === "unknown" && !slot.mayBePooled) return estimated;
      // The estimate that caused the refusal has not dropped, so it may be permanently wrong. Fall
      // back to the known minimum.
      if (slot.isTooCostly && estimated >= gasLimit) return minimum;
      return min(gasLimit, estimated);
    },
  };
}

/**
 * Like `knownGas`, but the call is sent even if its simulation reverts. The simulation may include
 * a pending transaction that is never mined.
 */
export function insistingGas(minimum: bigint): GasRule {
  const known = knownGas(() => Promise.resolve(minimum));
  return {
    ...known,
    simulate: async (...asked) =>
      (await unlessFailed(known.simulate(...asked))) ?? {
        kind: "passes",
        gasNeeded: minimum,
        gasLimit: minimum,
      },
  };
}

/** One gas limit per endpoint: twice its estimate. Implausible estimates are left out. */
function readLimits(
  { pool, address }: Account,
  call: Call,
  options: AbortOptions,
): Promise<readonly bigint[]> {
  const read: Work<bigint> = async (rpc) =>
    2n * (await plausibleEstimate(rpc, transactionOf(address, call)));
  return gatherEstimates(pool, read, options);
}

/**
 * Chooses `gasNeeded` from the lower of two endpoints' limits, and `gasLimit` from the higher,
 * capped at `UNCONFIRMED_MULTIPLE_MAX` times the minimum. A single endpoint's limit above that cap
 * is used only if `eth_call` confirms that the cap is too low.
 */
async function chooseLimits(
  account: Account,
  call: Call,
  minimum: bigint,
  options: AbortOptions,
): Promise<Simulation> {
  const limits = await readLimits(account, call, options);
  const estimated = middleOf(limits);
  const bounded = min(middleOf(limits, "higher"), UNCONFIRMED_MULTIPLE_MAX * minimum);
  const needsProof = limits.length === 1 && estimated > bounded;
  const isConfirmed =
    !needsProof || (await needsHigherLimit(account, call, [bounded, estimated], options));
  const gasNeeded = max(minimum, isConfirmed ? estimated : bounded);
  return { kind: "passes", gasNeeded, gasLimit: max(gasNeeded, bounded) };
}

/** Whether the endpoints agree that the call fails with the lower gas limit, and passes with the higher. */
async function needsHigherLimit(
  { pool, address }: Account,
  call: Call,
  [lower, higher]: readonly [bigint, bigint],
  options: AbortOptions,
): Promise<boolean> {
  const read: Work<boolean> = async (rpc) => {
    const passesWith = (gas: bigint): Promise<boolean> =>
      passesAt(rpc, { ...transactionOf(address, call), gas: quantity(gas) }, "latest");
    return !(await passesWith(lower)) && (await passesWith(higher));
  };
  return (await unlessFailed(readAgreed(pool, "simulation", read, options))) === true;
}

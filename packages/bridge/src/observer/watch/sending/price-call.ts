import { assert } from "@quorate/core";
import type { AbortOptions } from "@quorate/core/ports";
import type { Call, CallSender } from "@quorate/evm";

export interface CallPrice {
  readonly gasLimit: bigint;
  readonly balanceWei: bigint;
  /** What the account must hold to send the call. */
  readonly costWei: bigint;
  /** Tells the operator that gas costs more than the fee cap. Null if it does not. */
  readonly aboveCap: string | null;
}

/**
 * The current cost of a guardian's call. With two endpoints, one alone can't inflate it.
 * @throws ChainError
 */
export async function priceCall(
  sender: CallSender,
  call: Call,
  options: AbortOptions,
): Promise<CallPrice> {
  const simulation = await sender.simulate(call, options);
  assert(simulation.kind === "passes", "a guardian's policies give a gas limit or reject");
  const gasLimit = simulation.gasNeeded;
  const dataBytes = (call.data.length - 2) / 2;
  const { balanceWei, costWei, unaffordableGwei } = await sender.quote(
    gasLimit,
    dataBytes,
    options,
  );
  const aboveCap =
    unaffordableGwei === null
      ? null
      : `gas costs ${unaffordableGwei} gwei, which watch.feeCapGwei does not allow. Raise that setting`;
  return { gasLimit, balanceWei, costWei, aboveCap };
}

import type { EvmAddress } from "@quorate/core";
import type { Chain } from "@quorate/ports";
import { FundsError } from "@quorate/runtime";

export { FundsError };

/** By one endpoint. Null if it can't be read. */
export function readBalance(
  chain: Pick<Chain, "balanceWei">,
  address: EvmAddress,
  options: { readonly signal: AbortSignal },
): Promise<bigint | null> {
  return chain.balanceWei(address, options).catch(() => null);
}

/**
 * Keeps from signing what the account can't pay for. That it is too poor is asked of two endpoints, where two agree. A balance that can't be read keeps from nothing: what endpoints
 * refuse for it is sent again.
 * @param read the balance by `readBalance`, if the caller has it
 * @throws FundsError that says what is missing
 */
export async function checkFunds(
  chain: Pick<Chain, "balanceWei">,
  address: EvmAddress,
  cost: { readonly newWei: bigint; readonly inFlightWei: bigint },
  options: { readonly signal: AbortSignal },
  read?: bigint | null,
): Promise<void> {
  const { newWei, inFlightWei } = cost;
  if (newWei === 0n) return;
  const said = read === undefined ? await readBalance(chain, address, options) : read;
  const balanceWei =
    said !== null && said < newWei + inFlightWei
      ? await chain.balanceWei(address, { ...options, agreed: true }).catch(() => said)
      : said;
  options.signal.throwIfAborted();
  if (balanceWei !== null && balanceWei < newWei + inFlightWei)
    throw new FundsError(
      `the paying account holds ${balanceWei} wei; what is in flight may cost ${inFlightWei} wei, and the next transaction ${newWei} wei: fund ${address}`,
    );
}

import type { EvmAddress } from "@quorate/core";
import type { Chain } from "@quorate/core/ports";
import { FundsError } from "@quorate/core/runtime";

export { FundsError };

/** Reads the balance from one endpoint. Null if it can't be read. */
export function readBalance(
  chain: Pick<Chain, "balanceWei">,
  address: EvmAddress,
  options: { readonly signal: AbortSignal },
): Promise<bigint | null> {
  return chain.balanceWei(address, options).catch(() => null);
}

/**
 * Checks that the account can pay before a transaction is signed. A balance that looks too low is
 * read again with agreement of the endpoints. An unreadable balance passes, because a transaction
 * that is refused for lack of funds is simply resent.
 * @param read the balance from `readBalance`, if the caller has it
 * @throws FundsError with the balance and the cost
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
      `the paying account holds ${balanceWei} wei; pending transactions may cost ${inFlightWei} wei, and the next transaction ${newWei} wei: fund ${address}`,
    );
}

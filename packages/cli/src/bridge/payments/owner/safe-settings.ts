// What a guard's delay and owner must be, both at its deployment and after the owner's changes.

import { hasCode, isDelegatedKey } from "@quorate/bridge/chain";
import type { AgreedChain } from "@quorate/evm";

/**
 * The minimum delay of a guard's held payments. To detect a forged payment, a watch needs the
 * source chain's finality time plus its own safety margin.
 */
export const DELAY_SECONDS_MIN = 3_600;

/** Explains why an account cannot be a multisig of this chain. Null if it can be one. */
export async function whyNoMultisig(chain: AgreedChain, owner: string): Promise<string | null> {
  if (!(await hasCode(chain, owner)))
    return `the guard's chain has no contract at ${owner}. A single key can take all funds, and another chain's multisig cannot resume or withdraw`;
  if (await isDelegatedKey(chain, owner))
    return `the code of ${owner} is only a delegation (EIP-7702), so a single key can take all funds`;
  return null;
}

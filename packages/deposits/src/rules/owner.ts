// What the calls of a guard's owner must contain, and which of them wait. These rules are pure.

import type { Allowance, ForgedPayment, PaymentEvent } from "@quorate/chain-evm/internal";
import type { ClaimVerdict } from "./verdict.ts";

/**
 * The payments whose KEYs a move makes unspent. A KEY that may have paid its true log stays spent,
 * or that log would be paid twice.
 */
export function paymentsToUnspend(
  claims: readonly (PaymentEvent & { readonly verdict: ClaimVerdict | "missing" | "unverified" })[],
): ForgedPayment[] {
  return claims
    .filter(({ kind, verdict }) => kind === "paid" && verdict === "displacing")
    .map(({ key, logHash }) => ({ key, logHash }));
}

/** Whether more can be paid at once, or over time. The guard takes such a change only after its delay. */
export function isRaise(next: Allowance, before: Allowance | undefined): boolean {
  const { capacity = 0n, refillSeconds = 0 } = before ?? {};
  const isFaster = next.capacity * BigInt(refillSeconds) > capacity * BigInt(next.refillSeconds);
  return next.capacity > capacity || isFaster;
}

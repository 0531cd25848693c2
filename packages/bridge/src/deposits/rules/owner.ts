// Pure rules for the calls of a guard's owner: their arguments, which of them are timelocked, and
// which look like mistakes.

import type { Allowance, ForgedPayment } from "../../chain/guard/guard-calls.ts";
import type { PaymentEvent } from "../../chain/guard/guard-events.ts";
import type { CheckVerdict } from "./theft.ts";

/**
 * The forged payments whose keys the guard's `move` call should mark as unspent, so that the
 * genuine deposits with the same keys can be paid. A payment that may have been genuine is left
 * out, because its deposit could otherwise be paid twice.
 */
export function paymentsToUnspend(
  claims: readonly (PaymentEvent & { readonly verdict: CheckVerdict })[],
): ForgedPayment[] {
  return claims
    .filter(({ kind, verdict }) => kind === "paid" && verdict === "displacing")
    .map(({ key, logHash }) => ({ key, logHash }));
}

/**
 * Whether a new allowance has a higher capacity or refills faster. The guard applies such a change
 * only after its delay.
 */
export function isRaise(next: Allowance, before: Allowance | undefined): boolean {
  const { capacity = 0n, refillSeconds = 0 } = before ?? {};
  const isFaster = next.capacity * BigInt(refillSeconds) > capacity * BigInt(next.refillSeconds);
  return next.capacity > capacity || isFaster;
}

/** A change by this factor or more is more likely a wrong unit than intended. */
const SLIP_FACTOR = 1_000n;

function slipOf(what: string, next: bigint, before: bigint): string | null {
  // A zero can't be the result of a wrong unit.
  if (next === 0n || before === 0n) return null;
  if (next * SLIP_FACTOR <= before) return `it cuts ${what} to a thousandth or less`;
  return next >= before * SLIP_FACTOR ? `it raises ${what} a thousandfold or more` : null;
}

/** Why a new allowance looks like a mistake, or null if it looks plausible. */
export function slipOfAllowance(
  next: Allowance,
  before: Allowance | undefined,
  decimals: number | null,
): string | null {
  if (before === undefined || before.capacity === 0n) {
    const isDust = next.capacity > 0n && next.capacity * 10n <= 10n ** BigInt(decimals ?? 0);
    return isDust ? "the capacity is at most a tenth of one token" : null;
  }
  const rate = next.capacity * BigInt(before.refillSeconds);
  const rateBefore = before.capacity * BigInt(next.refillSeconds);
  return (
    slipOf("the capacity", next.capacity, before.capacity) ?? slipOf("the refill", rate, rateBefore)
  );
}

export const slipOfDelay = (seconds: number, before: number): string | null =>
  slipOf("the delay", BigInt(seconds), BigInt(before));

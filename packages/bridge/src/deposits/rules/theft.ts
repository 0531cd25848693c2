// Pure rules that tell whether an unverified payment or hold belongs to a past theft, or can still
// do harm.

import type { Hex } from "@quorate/core/ports";
import type { GuardEvent, PaymentEvent } from "../../chain/guard/guard-events.ts";
import type { ClaimVerdict } from "./verdict.ts";

/**
 * - `missing`: no endpoint has the transaction. It is invented, pending or pruned.
 * - `unverified`: its block is not final, or the endpoints differ.
 */
export type CheckVerdict = ClaimVerdict | "missing" | "unverified";

/**
 * Returns a test of whether a payment or hold is old, meaning that it is not evidence against the
 * guard's current cluster.
 *
 * A forged payment is old only once the guard uses another recorder, because the stolen keys work
 * until then. A payment that can't be verified, for example after pruning, is also old once the
 * owner has resumed the guard.
 * @param events in chain order, including the kinds `paid`, `moved` and `resumed`
 * @param firstRecorder the guard's recorder before these events, or null if unknown
 */
export function oldClaimsAmong(
  events: readonly GuardEvent[],
  firstRecorder: Hex | null,
): (claim: PaymentEvent, verdict: CheckVerdict) => boolean {
  const left = claimsOfLeftRecorders(events, firstRecorder);
  const resumedAt = events.findLastIndex(({ kind }) => kind === "resumed");
  const excused = new Set(events.slice(0, resumedAt + 1).filter(({ kind }) => kind === "paid"));
  return (claim, verdict) => {
    const isUnjudged = verdict === "missing" || verdict === "unverified";
    return left.has(claim) || (isUnjudged && excused.has(claim));
  };
}

/**
 * The newest event of each deposit that was paid or held under the current recorder. A
 * cancellation, or a move to the same recorder, undoes the hold or payment but leaves the
 * recorder's entry, so a thief could submit the deposit again.
 * @param events in chain order, including the kinds `paid`, `held` and `moved`
 */
export function repeatableClaimsAmong(
  events: readonly GuardEvent[],
  firstRecorder: Hex | null,
): PaymentEvent[] {
  const left = claimsOfLeftRecorders(events, firstRecorder);
  const claims = events.filter(isClaim).filter((claim) => !left.has(claim));
  return [...new Map(claims.map((claim) => [claim.logHash, claim])).values()];
}

const isClaim = (event: GuardEvent): event is PaymentEvent =>
  event.kind === "paid" || event.kind === "held";

/**
 * The payments and holds that were made under a recorder other than the current one. An unknown
 * first recorder is treated as different from any that the guard moved to.
 */
function claimsOfLeftRecorders(
  events: readonly GuardEvent[],
  firstRecorder: Hex | null,
): ReadonlySet<PaymentEvent> {
  const present = events.findLast((event) => event.kind === "moved")?.recorder ?? firstRecorder;
  const claims = new Set<PaymentEvent>();
  let recorder = firstRecorder;
  for (const event of events) {
    if (event.kind === "moved") recorder = event.recorder;
    if (isClaim(event) && recorder !== present) claims.add(event);
  }
  return claims;
}

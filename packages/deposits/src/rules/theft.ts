// Which of the payments that the source does not verify belong to a theft that is over. These rules are pure.

import type { GuardEvent, PaymentEvent } from "@quorate/chain-evm/internal";
import type { Hex } from "@quorate/ports";
import type { ClaimVerdict } from "./verdict.ts";

/**
 * - `missing`: no endpoint has the transaction. It is invented, pending or pruned.
 * - `unverified`: its block is not final, or the endpoints differ.
 */
export type CheckVerdict = ClaimVerdict | "missing" | "unverified";

/**
 * Tells whether a claim is old: it says nothing against the cluster that the guard reads now.
 * A refuted payment is old once the guard has another recorder, because until then the thief's keys
 * work. One that can't be judged is also old once the owner has resumed, as after pruning.
 * @param events in the chain's order, with the kinds `paid`, `moved` and `resumed`
 * @param firstRecorder the guard's before these events, if it is known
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
 * The newest event of each log that was paid or held with a record of the present recorder. A
 * cancellation or a move to the same recorder undoes the claim, and leaves its record to the thief.
 * @param events in the chain's order, with the kinds `paid`, `held` and `moved`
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

/** The claims that were made with another recorder than the present one. An unknown one counts as such. */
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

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
  const positions = new Map<GuardEvent, number>();
  let recorder = firstRecorder;
  let leftAt = -1;
  let resumedAt = -1;
  for (const [position, event] of events.entries()) {
    if (event.kind === "paid") positions.set(event, position);
    if (event.kind === "resumed") resumedAt = position;
    if (event.kind !== "moved" || event.recorder === recorder) continue;
    recorder = event.recorder;
    leftAt = position;
  }
  return (claim, verdict) => {
    const isUnjudged = verdict === "missing" || verdict === "unverified";
    const position = positions.get(claim) ?? Number.POSITIVE_INFINITY;
    return position < leftAt || (isUnjudged && position < resumedAt);
  };
}

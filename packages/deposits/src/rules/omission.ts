// Whether endpoints have left out some of a guard's events. This rule is pure.

import type { GuardEvent } from "@quorate/chain-evm/internal";

/** A search must ask for these kinds, because the guard's views tell which of them there must be. */
export const LANDMARK_KINDS = ["owned", "paused", "resumed"] as const;

export interface Listing {
  /** In the chain's order. */
  readonly events: readonly GuardEvent[];
  /** The search has begun at the guard's deployment, or before. */
  readonly isFromDeployment: boolean;
  /** When the newest listed pause was made, in seconds since the Unix epoch. Null if unknown. */
  readonly pausedAt: number | null;
}

/**
 * An endpoint without an index, or with a pruned or lagging one, lists too few logs without an error.
 * Such a listing lacks its oldest events or its newest. No payment follows a pause, so a listing
 * that reaches from the deployment to the present pause has neither fault.
 * @returns the event that is lacking, in words. Null if none is known to be
 */
export function omissionIn(
  { events, isFromDeployment, pausedAt }: Listing,
  guard: { readonly isPaused: boolean; readonly resumedAt: number },
): string | null {
  if (isFromDeployment && events[0]?.kind !== "owned") return "the guard's deployment";
  const last = events.findLast(({ kind }) => kind === "paused" || kind === "resumed")?.kind;
  if (guard.isPaused && (last !== "paused" || (pausedAt ?? Infinity) < guard.resumedAt))
    return "the guard's present pause";
  if (!guard.isPaused && last === "paused") return "the guard's last resumption";
  return events.length === 0 ? "any event of the guard" : null;
}

// A pure rule that detects whether endpoints have omitted some of a guard's events.

import type { GuardEvent } from "../../chain/guard/guard-events.ts";

/**
 * The event kinds that reveal an incomplete search: the guard's current state tells which of them
 * must exist.
 */
export const LANDMARK_KINDS = ["owned", "paused", "resumed"] as const;

export interface Listing {
  /** In the chain's order. */
  readonly events: readonly GuardEvent[];
  /** True if the search started at or before the guard's deployment. */
  readonly isFromDeployment: boolean;
  /** When the newest listed pause was made, in seconds since the Unix epoch. Null if unknown. */
  readonly pausedAt: number | null;
}

/**
 * Detects an incomplete list of events. An endpoint with a missing, pruned or lagging log index
 * returns too few logs without an error, and so omits the oldest or the newest events. No payment
 * follows a pause, so a list that has both the deployment and the current pause is complete at both
 * ends.
 * @returns a description of the missing event, or null if none is known to be missing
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

// Warnings about cluster settings that do not suit a bridge. `cluster create` shows them while
// recreating the cluster costs nothing, and `bridge deploy` repeats the one about the deadline.

import { type Charter, valueBitsOf } from "@quorate/core";
import { formatDuration } from "@quorate/settings/duration";

/**
 * The minimum deadline advised for a bridge. Healthy nodes of an OP Stack chain can see the same
 * block become final more than six minutes apart.
 */
const DEADLINE_MS_ADVISED = 900_000;

/** A warning if the deadline may be too short for all observers to vote, or else null. */
export function shortDeadlineWarning({ rules }: Charter): string | null {
  if (rules.deadlineMs >= DEADLINE_MS_ADVISED) return null;
  return `the cluster starts with a deadline of ${formatDuration(rules.deadlineMs)}. A bridge needs about 15m, because its observers see a block become final minutes apart: give --deadline-ms 15m to \`cluster create\`, or later to \`trustee rules\``;
}

/** A note on why a new cluster does not suit a bridge, or null if it does. */
export function noteForBridges(charter: Charter): string | null {
  if (valueBitsOf(charter) === 256) return shortDeadlineWarning(charter);
  return "this cluster can never serve a bridge. For one, create the cluster again now, with --value-bits 256 --deadline-ms 15m: see docs/bridge/bridge.md";
}

import type { Charter } from "@quorate/core";
import { formatDuration } from "@quorate/platform/settings/duration";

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

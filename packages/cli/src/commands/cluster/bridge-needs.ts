// What a bridge needs of its cluster, said while a new one costs nothing.

import { type Charter, valueBitsOf } from "@quorate/core";
import { formatDuration } from "@quorate/settings/duration";

/** Healthy nodes of an OP Stack chain see a block become final over six minutes apart. */
const DEADLINE_MS_ADVISED = 900_000;

/** Null if observers have the time to vote. */
export function shortDeadlineWarning({ rules }: Charter): string | null {
  if (rules.deadlineMs >= DEADLINE_MS_ADVISED) return null;
  return `the cluster begins with a deadline of ${formatDuration(rules.deadlineMs)}. A bridge needs about 15m, because its observers see a block become final minutes apart: give --deadline-ms 15m to \`cluster create\`, or later to \`trustee rules\``;
}

/** Null if a new cluster suits a bridge. */
export function noteForBridges(charter: Charter): string | null {
  if (valueBitsOf(charter) === 256) return shortDeadlineWarning(charter);
  return "this cluster can never serve a bridge. For one, create it anew now, with --value-bits 256 --deadline-ms 15m: see docs/operate/bridge.md";
}

import { framePartsOf, type VerifiedVote, type Verify } from "@quorate/core";
import { PAYLOAD_CHARS_MAX } from "../../consensus/messages.ts";
import type { Marks } from "../replicated/clocks.ts";
import { formatPayload, type Payload, type PayloadLimits } from "../replicated/payload.ts";
import { keyOf } from "../replicated/tally-state.ts";

/** A vote that waits for a block, and when it arrived, on the monotonic clock. */
export interface Pending {
  readonly vote: VerifiedVote;
  readonly sinceMs: number;
}

export interface PayloadSource {
  /** The votes that a block may include, oldest first. */
  readonly pending: IteratorObject<Pending>;
  /** The proposer's marks for a block that has all votes that arrived before this time. */
  readonly marksBefore: (atMs: number) => Marks;
  readonly limits: PayloadLimits;
  readonly verify: Verify;
}

/**
 * Encodes a payload with the oldest votes that fit beside its other entries. The text is too long
 * only if those entries alone are.
 */
export function fitPayload(
  entries: Omit<Payload, "parts" | "marks">,
  { pending, marksBefore, limits, verify }: PayloadSource,
): string {
  const all = pending.take(limits.votes + 1).toArray();
  for (let count = Math.min(all.length, limits.votes); ; count = Math.floor(0.7 * count)) {
    // Deduplicate, because the same vote may be pending under two charters.
    const votes = new Map(all.slice(0, count).map(({ vote }) => [keyOf(vote), vote]));
    const parts = framePartsOf([...votes.values()], verify).map((part) => ({ part }));
    if (parts.length > limits.parts) continue;
    const marks = marksBefore(all[count]?.sinceMs ?? Infinity);
    const text = formatPayload({ ...entries, parts, marks });
    if (text.length <= PAYLOAD_CHARS_MAX || count === 0) return text;
  }
}

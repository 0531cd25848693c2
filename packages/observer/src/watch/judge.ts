// When the watch pauses. These rules are synchronous, and all that they know is in their arguments.

import type { Hex } from "@quorate/ports";

/** A payment or a hold of the guard. It claims that the source has a log with this hash. */
export interface Claim {
  readonly key: Hex;
  readonly logHash: Hex;
  /** With the ordinal, the log's place on the source chain. */
  readonly transactionHash: Hex;
  readonly ordinal: number;
}

/** A transaction in a final block of the source, as the receipts of a quorum have it. */
export interface FinalTransaction {
  readonly block: number;
  /** The hashes of its logs of the event, by ordinal. */
  readonly logHashes: readonly Hex[];
}

/** What the source says of a claim. */
export type Evidence =
  | { readonly kind: "verified" }
  | { readonly kind: "refuted"; readonly why: string }
  /** A quorum has no receipt, and no block from `firstSourceBlock` up to this time has the log. */
  | { readonly kind: "absent"; readonly readUntilMs: number }
  | { readonly kind: "unknown"; readonly why: string };

/** What the guard says of a claim at present. `atMs` is the time of the claim's block. */
export type Standing =
  | { readonly kind: "paid"; readonly atMs: number }
  | {
      readonly kind: "held";
      readonly atMs: number;
      readonly sinceMs: number;
      readonly untilMs: number;
    }
  /** A reorg, a cancellation or a move has undone it. */
  | { readonly kind: "void" };

export interface Circumstances {
  /** The destination's present time. */
  readonly nowMs: number;
  readonly resumedAtMs: number;
  /** Covers the difference between the two chains' clocks. */
  readonly marginMs: number;
}

export type Judgement =
  | { readonly kind: "verified" | "void" }
  /** `refuted` and `overdue` demand a pause. `overdue` is a hold that is unverified at half of its delay. */
  | { readonly kind: "refuted" | "overdue"; readonly why: string }
  /** `overdueInMs` is infinite for a payment. */
  | { readonly kind: "unverified"; readonly why: string; readonly overdueInMs: number };

export function compare(
  { ordinal, logHash }: Claim,
  { block, logHashes }: FinalTransaction,
  firstSourceBlock: number,
): Evidence {
  const found = logHashes[ordinal];
  if (found === undefined)
    return { kind: "refuted", why: `its receipt in block ${block} has no log at that ordinal` };
  if (found !== logHash)
    return { kind: "refuted", why: `its receipt in block ${block} has the log ${found} there` };
  // The guard can't see a log's block, and a predecessor may have paid this one.
  if (block < firstSourceBlock)
    return { kind: "refuted", why: `its block ${block} is before the guard's firstSourceBlock` };
  return { kind: "verified" };
}

export function judge(
  evidence: Evidence,
  standing: Standing,
  { nowMs, resumedAtMs, marginMs }: Circumstances,
): Judgement {
  if (evidence.kind === "verified") return evidence;
  if (standing.kind === "void") return standing;
  // By resuming, the owner has accepted what was paid. A hold can still be paid, so it counts.
  if (standing.kind === "paid" && standing.atMs < resumedAtMs) return { kind: "void" };
  if (evidence.kind === "refuted") return evidence;
  if (evidence.kind === "absent" && evidence.readUntilMs > standing.atMs + marginMs)
    return { kind: "refuted", why: "the source has no such transaction" };
  const why = evidence.kind === "absent" ? "the source has no receipt of it so far" : evidence.why;
  if (standing.kind === "paid") return { kind: "unverified", why, overdueInMs: Infinity };
  const overdueInMs = (standing.sinceMs + standing.untilMs) / 2 - nowMs;
  if (overdueInMs > 0) return { kind: "unverified", why, overdueInMs };
  return { kind: "overdue", why: `half of its delay has passed, and ${why}` };
}

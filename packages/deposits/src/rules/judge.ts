// When the watch pauses. These rules are synchronous, and all that they know is in their arguments.

import { type Claim, type FinalTransaction, verdictOn } from "./verdict.ts";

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

export function evidenceOn(
  claim: Claim,
  transaction: FinalTransaction,
  firstSourceBlock: number,
): Evidence {
  const verdict = verdictOn(claim, transaction, firstSourceBlock);
  if (verdict === "true") return { kind: "verified" };
  const { block, logHashes } = transaction;
  const why = {
    invented: `its receipt in block ${block} has no log at that ordinal`,
    displacing: `its receipt in block ${block} has the log ${logHashes[claim.ordinal]} there`,
    replayed: `its block ${block} is before the guard's firstSourceBlock`,
  };
  return { kind: "refuted", why: why[verdict] };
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

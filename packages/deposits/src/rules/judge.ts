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
  /** The guard's present delay. A hold has its own. */
  readonly delayMs: number;
  /** Covers the difference between the two chains' clocks. */
  readonly marginMs: number;
  /** When this watch first saw the claim. */
  readonly seenMs: number;
  /** For how long this watch has asked the source for it in vain. */
  readonly inVainMs: number;
  /** A quorum of the source's endpoints answers other requests. */
  readonly isSourceUp: boolean;
  /** The watch has not yet read the source up to the head that it saw at its start. */
  readonly isCatchingUp: boolean;
}

export type Judgement =
  | { readonly kind: "verified" | "void" }
  /** Both demand a pause. */
  | { readonly kind: "refuted" | "overdue"; readonly why: string }
  /** `overdueInMs` is the soonest that it can be overdue, and null if it never can. */
  | { readonly kind: "unverified"; readonly why: string; readonly overdueInMs: number | null };

/** For how long a watch asks in vain before it pauses, in ms: at most, and for a hold that is about to mature. */
const PATIENCE_MS = { max: 900_000, nearMaturity: 60_000 } as const;

/** No shorter outage pauses a guard with this delay, unless a hold is about to mature. */
const patienceMsOf = (delayMs: number): number => Math.min(PATIENCE_MS.max, delayMs / 4);

export function evidenceOn(
  claim: Claim,
  transaction: FinalTransaction,
  firstSourceBlock: number,
  endBlock?: number,
): Evidence {
  const verdict = verdictOn(claim, transaction, firstSourceBlock, endBlock);
  if (verdict === "true") return { kind: "verified" };
  const { block, logHashes } = transaction;
  const why = {
    invented: `its receipt in block ${block} has no log at that ordinal`,
    displacing: `its receipt in block ${block} has the log ${logHashes[claim.ordinal]} there`,
    replayed: `its block ${block} is before the guard's firstSourceBlock`,
    late: `block ${block} is after source.endBlock ${endBlock}: trustees' ends may differ`,
  };
  return { kind: "refuted", why: why[verdict] };
}

export function judge(
  evidence: Evidence,
  standing: Standing,
  circumstances: Circumstances,
): Judgement {
  const { resumedAtMs, marginMs } = circumstances;
  if (evidence.kind === "verified") return evidence;
  if (standing.kind === "void") return standing;
  // By resuming, the owner has accepted what was paid. A hold can still be paid, so it counts.
  if (standing.kind === "paid" && standing.atMs < resumedAtMs) return { kind: "void" };
  if (evidence.kind === "refuted") return evidence;
  if (evidence.kind === "absent" && evidence.readUntilMs > standing.atMs + marginMs)
    return { kind: "refuted", why: "the source has no such transaction" };
  const why = evidence.kind === "absent" ? "the source has no receipt of it so far" : evidence.why;
  const overdueInMs =
    standing.kind === "held"
      ? holdOverdueInMs(standing, circumstances)
      : paymentOverdueInMs(standing.atMs, circumstances);
  if (overdueInMs === null || overdueInMs > 0) return { kind: "unverified", why, overdueInMs };
  return { kind: "overdue", why: `half of the delay has passed, and ${why}` };
}

function holdOverdueInMs(
  { sinceMs, untilMs }: { readonly sinceMs: number; readonly untilMs: number },
  { nowMs, seenMs, inVainMs, isCatchingUp }: Circumstances,
): number {
  // Endpoints forget old transactions' hashes, so only the reading of its block may verify an old hold.
  if (isCatchingUp && untilMs <= seenMs) return (untilMs - sinceMs) / 2 - inVainMs;
  const usualMs = patienceMsOf(untilMs - sinceMs);
  const isNearMaturity = nowMs < untilMs && untilMs - nowMs <= usualMs;
  const patienceMs = isNearMaturity ? Math.min(usualMs, PATIENCE_MS.nearMaturity) : usualMs;
  return Math.max((sinceMs + untilMs) / 2 - nowMs, patienceMs - inVainMs);
}

function paymentOverdueInMs(atMs: number, circumstances: Circumstances): number | null {
  const { nowMs, delayMs, seenMs, inVainMs, isSourceUp } = circumstances;
  // A new watch reads all history, of which its endpoints may have lost some.
  if (seenMs - atMs > delayMs) return null;
  if (!isSourceUp) return Infinity;
  return Math.max(atMs + delayMs / 2 - nowMs, patienceMsOf(delayMs) - inVainMs);
}

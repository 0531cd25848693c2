// Pure rules that decide when the watch pauses a guard. A "claim" is a payment or hold of the
// guard.

import { type Claim, type FinalTransaction, verdictOn } from "./verdict.ts";

/** What the source chain shows about the deposit behind a payment or hold. */
export type Evidence =
  | { readonly kind: "verified" }
  | { readonly kind: "refuted"; readonly why: string }
  /**
   * A quorum of endpoints has no receipt, and no block from `firstSourceBlock` up to the time
   * `readUntilMs` contains the deposit.
   */
  | { readonly kind: "absent"; readonly readUntilMs: number }
  | { readonly kind: "unknown"; readonly why: string };

/**
 * The current status of a payment or hold in the guard. `atMs` is the timestamp of the block that
 * paid or held it.
 */
export type Standing =
  | { readonly kind: "paid"; readonly atMs: number }
  | {
      readonly kind: "held";
      readonly atMs: number;
      readonly sinceMs: number;
      readonly untilMs: number;
    }
  /** The payment or hold was undone by a reorg, a cancellation or the guard's `move`. */
  | { readonly kind: "void" };

export interface Circumstances {
  /** The current time: the later of the destination chain's time and this machine's clock. */
  readonly nowMs: number;
  readonly resumedAtMs: number;
  /**
   * The guard's current delay. An existing hold has its own start and end, and does not use this.
   */
  readonly delayMs: number;
  /** Tolerance for the difference between the two chains' clocks. */
  readonly marginMs: number;
  /** When this watch first saw the payment or hold. */
  readonly seenMs: number;
  /** How long this watch has been asking the source chain for the deposit without success. */
  readonly inVainMs: number;
  /** True if a quorum of the source's endpoints answers other requests. */
  readonly isSourceUp: boolean;
  /** The watch has not yet read the source up to the head that it saw at its start. */
  readonly isCatchingUp: boolean;
}

export type Judgement =
  | { readonly kind: "verified" | "void" }
  /**
   * `refuted`: the source contradicts the payment or hold. `overdue`: it could not be verified in
   * time. Both require pausing the guard.
   */
  | { readonly kind: "refuted" | "overdue"; readonly why: string }
  /**
   * `overdueInMs` is the minimum time until the payment or hold becomes overdue, or null if it
   * never can.
   */
  | { readonly kind: "unverified"; readonly why: string; readonly overdueInMs: number | null };

/**
 * Upper limits on the verification timeout, in ms: the minimum time for which a watch tries to
 * verify a payment or hold before it counts as overdue. `nearMaturity` is the shorter one, for a
 * hold whose delay is about to end.
 */
const PATIENCE_MS = { max: 900_000, nearMaturity: 60_000 } as const;

/**
 * The verification timeout for a guard with this delay. A shorter outage of the source never causes
 * a pause, unless a hold's delay is about to end.
 */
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
    late: `block ${block} is after source.endBlock ${endBlock}: the trustees may have set different end blocks`,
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
  // By resuming, the owner accepted all earlier payments. An earlier hold can still be paid, so it
  // is still judged.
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
  // Endpoints drop old transactions from their hash index, so an old hold may be verifiable only
  // when the scan reaches its block. Allow more time while catching up.
  if (isCatchingUp && untilMs <= seenMs) return (untilMs - sinceMs) / 2 - inVainMs;
  const usualMs = patienceMsOf(untilMs - sinceMs);
  const isNearMaturity = nowMs < untilMs && untilMs - nowMs <= usualMs;
  const patienceMs = isNearMaturity ? Math.min(usualMs, PATIENCE_MS.nearMaturity) : usualMs;
  return Math.max((sinceMs + untilMs) / 2 - nowMs, patienceMs - inVainMs);
}

function paymentOverdueInMs(atMs: number, circumstances: Circumstances): number | null {
  const { nowMs, delayMs, seenMs, inVainMs, isSourceUp } = circumstances;
  // A payment that was already older than the delay when first seen never becomes overdue. A new
  // watch reads the whole history, and its endpoints may have pruned some of it.
  if (seenMs - atMs > delayMs) return null;
  if (!isSourceUp) return Infinity;
  return Math.max(atMs + delayMs / 2 - nowMs, patienceMsOf(delayMs) - inVainMs);
}

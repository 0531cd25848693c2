import { assert } from "../result.ts";
import { gradeOf, type ViolationType } from "./violation.ts";

const DAY_MS = 86_400_000;

/** The figures of the formula, each with its reason. A worked example is in docs/reference/rules.md. */
export const REPUTATION = {
  /** A penalty is halved in this time, in ms: a bad day is forgotten in some weeks, a bad week is not. */
  halfLifeMs: 7 * DAY_MS,
  /** What one stretch of absence costs: ten in a quick row bring the score to 0. */
  silencePenalty: 0.1,
  /**
   * What is left of a penalty after a decided transaction in which the trustee voted the decided value.
   */
  goodConductFactor: 0.99,
  /** A penalty that good conduct has brought below this is gone: nobody sees it, and it need not be carried on for ever. */
  forgottenBelow: 1e-6,
} as const;

/** What is known of one peer's conduct: all that its score needs. */
export interface ReputationState {
  /** P, from 0 to 1, as it was at `penaltyAtMs`. The score is 1 − P, later with what is left of P. */
  readonly penalty: number;
  /** In ms since the Unix epoch; 0 while there has been no penalty. */
  readonly penaltyAtMs: number;
  /** A PROOF violation: the score is 0 for ever. */
  readonly proven: boolean;
}

/** A peer of whom nothing is known. */
export const SPOTLESS: ReputationState = { penalty: 0, penaltyAtMs: 0, proven: false };

/** What moves a score. Times are those of the records, in ms since the Unix epoch. */
export type ReputationEvent =
  | { readonly kind: "violation"; readonly type: ViolationType; readonly atMs: number }
  /** A further silence in the same stretch of absence. It adds nothing, and keeps that stretch's penalty from fading. */
  | { readonly kind: "still-absent"; readonly atMs: number }
  /** A transaction was decided, and the trustee had voted the decided value. Needs no time: it scales P, as time does. */
  | { readonly kind: "good-conduct" };

/**
 * Folds one event into a peer's state: the same events in the same order always give the same state, however they
 * are cut into batches.
 *
 * P never exceeds 1. Without that bound a long outage would pile up a debt that takes months to decay, and halving the
 * score (P := (1 + P) / 2) would *lower* a penalty above 1. An event that is dated before the last one counts as at the last one.
 */
export function reputationAfter(state: ReputationState, event: ReputationEvent): ReputationState {
  const next = afterEvent(state, event);
  assert(next.penalty >= 0 && next.penalty <= 1, "a penalty is from 0 to 1");
  assert(next.proven || !state.proven, "a proof is never forgotten");
  return next;
}

function afterEvent(state: ReputationState, event: ReputationEvent): ReputationState {
  if (event.kind === "violation") return afterViolation(state, event);
  if (event.kind === "good-conduct") return afterGoodConduct(state);
  const penalty = Math.max(penaltyAt(state, event.atMs), REPUTATION.silencePenalty);
  return { ...state, penalty, penaltyAtMs: Math.max(state.penaltyAtMs, event.atMs) };
}

function afterGoodConduct(state: ReputationState): ReputationState {
  const penalty = state.penalty * REPUTATION.goodConductFactor;
  return { ...state, penalty: penalty < REPUTATION.forgottenBelow ? 0 : penalty };
}

function afterViolation(
  state: ReputationState,
  { type, atMs }: Extract<ReputationEvent, { readonly kind: "violation" }>,
): ReputationState {
  if (gradeOf(type) === "PROOF") return { ...state, proven: true };
  const before = penaltyAt(state, atMs);
  const added =
    // A minority vote halves the score, whatever it was.
    type === "MINORITY_VOTE" ? (1 - before) / 2 : REPUTATION.silencePenalty;
  return {
    ...state,
    penalty: Math.min(1, before + added),
    penaltyAtMs: state.penalty === 0 ? atMs : Math.max(state.penaltyAtMs, atMs),
  };
}

/** What is left of the penalty. Before `penaltyAtMs` nothing of it has decayed. */
function penaltyAt({ penalty, penaltyAtMs }: ReputationState, nowMs: number): number {
  const sinceMs = Math.max(0, nowMs - penaltyAtMs);
  return penalty * 2 ** (-sinceMs / REPUTATION.halfLifeMs);
}

/** The score at a time, from 1.0 (spotless) to 0.0. @param nowMs in ms since the Unix epoch. */
export function scoreAt(state: ReputationState, nowMs: number): number {
  if (state.proven) return 0;
  return Math.min(1, Math.max(0, 1 - penaltyAt(state, nowMs)));
}

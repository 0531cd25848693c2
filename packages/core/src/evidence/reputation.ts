import { assert } from "../result.ts";
import { gradeOf, type ViolationType } from "./violation.ts";

const DAY_MS = 86_400_000;

/** The parameters of the reputation formula. docs/reference/rules.md has a worked example. */
export const REPUTATION = {
  /**
   * The half-life of a reputation penalty, in ms. The penalty for a brief outage fades within a few
   * weeks.
   */
  halfLifeMs: 7 * DAY_MS,
  /**
   * The penalty for one period of absence. Ten periods in quick succession bring the score to 0.
   */
  silencePenalty: 0.1,
  /**
   * The penalty is multiplied by this factor each time the trustee votes for the value that is then
   * decided.
   */
  goodConductFactor: 0.99,
  /**
   * When correct votes bring a penalty below this value, the penalty is set to 0, because it is too
   * small to display.
   */
  forgottenBelow: 1e-6,
} as const;

/** The state from which one peer's reputation score is computed. */
export interface ReputationState {
  /**
   * The penalty P, from 0 to 1, at the time `penaltyAtMs`. P decays from then on, and the score is
   * 1 − P.
   */
  readonly penalty: number;
  /**
   * The time at which `penalty` was computed, in ms since the Unix epoch. It is 0 until the first
   * penalty.
   */
  readonly penaltyAtMs: number;
  /**
   * True once the peer's own signatures have proven a violation (grade PROOF). Its score is then 0
   * permanently.
   */
  readonly proven: boolean;
}

/** The initial state of a peer with no recorded conduct. */
export const SPOTLESS: ReputationState = { penalty: 0, penaltyAtMs: 0, proven: false };

/**
 * An event that changes a reputation score. Times come from the stored records, in ms since the
 * Unix epoch.
 */
export type ReputationEvent =
  | { readonly kind: "violation"; readonly type: ViolationType; readonly atMs: number }
  /**
   * Another missed deadline in the same period of absence. It adds no penalty, but stops that
   * period's penalty from decaying.
   */
  | { readonly kind: "still-absent"; readonly atMs: number }
  /**
   * The trustee voted for the value that was decided. This event needs no timestamp, because it
   * multiplies the penalty just as decay does.
   */
  | { readonly kind: "good-conduct" };

/**
 * Applies one event to a peer's state. The same events in the same order always give the same
 * state, however they are batched.
 *
 * The penalty P never exceeds 1. Otherwise a long outage would build up a penalty that takes months
 * to decay, and halving the score (P := (1 + P) / 2) would lower a penalty above 1. An event that
 * is dated before the previous one counts as simultaneous with it.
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

/** The penalty at `nowMs`, after decay. No decay applies before `penaltyAtMs`. */
function penaltyAt({ penalty, penaltyAtMs }: ReputationState, nowMs: number): number {
  const sinceMs = Math.max(0, nowMs - penaltyAtMs);
  return penalty * 2 ** (-sinceMs / REPUTATION.halfLifeMs);
}

/** The score at a time, from 1.0 (spotless) to 0.0. @param nowMs in ms since the Unix epoch. */
export function scoreAt(state: ReputationState, nowMs: number): number {
  if (state.proven) return 0;
  return Math.min(1, Math.max(0, 1 - penaltyAt(state, nowMs)));
}

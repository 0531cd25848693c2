import type { TxId } from "../../ids.ts";
import type { DecideStep, Decision } from "../../tally/decide.ts";
import type { TxSnapshot } from "../../tally/tally.ts";
import type { VerifiedVote } from "../../vote/verify.ts";

/**
 * Tracing hooks for the steps of deciding one id. They must not change any state, and must not
 * throw.
 */
export interface DecisionListener {
  readonly onStep: (step: DecideStep) => void;
  decided(decision: Decision, before: TxSnapshot): void;
}

/** Observes the execution of one final block. */
export interface BlockTrace {
  /**
   * @param batch how many ids have votes in the block
   * @returns null when none of the votes is traced
   */
  readonly onVotes: (votes: readonly VerifiedVote[], batch: number) => DecisionListener | null;
  executed(outcomes: Readonly<Record<"claimed" | "confirmed", readonly TxId[]>>): void;
}

/**
 * Traces the execution of consensus blocks. Every node executes each block, but only the block's
 * proposer traces it.
 */
export interface BlockTracing {
  /**
   * Starts the trace of a block.
   * @param proposedAtMs when the block was proposed, by the monotonic clock
   */
  begin(height: number, proposedAtMs: number): BlockTrace;
}

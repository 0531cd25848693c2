import type { VoteJson } from "../../vote/vote-json.ts";
import type { StandaloneViolation } from "../tally-store.ts";

/** Misconduct that a node has detected, but has not yet seen recorded in the tally. */
export type Accusation =
  | { readonly kind: "violation"; readonly entry: StandaloneViolation }
  /**
   * Two conflicting votes signed by one key. They are passed to the voting rules as soon as
   * possible, to record the double vote.
   */
  | { readonly kind: "conflict"; readonly first: VoteJson; readonly second: VoteJson };

/**
 * Keeps evidence on this node's disk until it is in the tally, so that a crash between detection
 * and recording does not lose the only proof.
 */
export interface AccusationJournal {
  /**
   * Returns the accusations appended since the last `clear`, oldest first. Called once, before the
   * first `append`.
   */
  load(): Promise<readonly Accusation[]>;
  /**
   * The accusation is durable on return. The call may block, because it happens at most a few times
   * per offender.
   * @throws if the write fails
   */
  append(accusation: Accusation): void;
  /**
   * Deletes all accusations, unless the journal is damaged. Called once they are all recorded in
   * the tally.
   */
  clear(): Promise<void>;
  close(): Promise<void>;
}

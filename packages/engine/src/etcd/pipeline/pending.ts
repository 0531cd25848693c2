import type { Decision, TxId, VerifiedVote } from "@quorate/core";
import type { VersionedSnapshot } from "@quorate/ports";
import type { VoteTurn } from "../../trustee/monitoring/vote-turn.ts";
import type { CastOutcome } from "../../trustee/receipts/refusal.ts";

/**
 * Where a transaction stands in the pipeline.
 *
 *     first vote or deadline → WAITING ⇄ COMMITTING
 *                                 └→ DONE ←┘
 *
 * WAITING → COMMITTING  its turn has come, its owner has every vote, or a vote dissents
 * WAITING → DONE        other nodes have recorded all its work
 * COMMITTING → WAITING  the commit failed, or work is left
 * COMMITTING → DONE     no work is left
 *
 * Work is added in both live states. `stop` ends them both. DONE is final: new work makes a new entry.
 */
type State = "WAITING" | "COMMITTING" | "DONE";

/** What the next decision has to take in. */
interface Work {
  readonly votes: PendingVote[];
  /** Its deadline has passed: since when this node saw it open, by the monotonic clock. */
  overdueSinceMs: number | null;
  /** The last commit had no room for all dissenters. */
  hasDissenters: boolean;
}

export interface PendingTx extends Work {
  readonly txId: TxId;
  readonly rank: number;
  state: State;
  dueMs: number;
  /** Failed turns in a row. */
  failures: number;
}

export type Waiter = (outcome: CastOutcome) => void;

export interface PendingVote {
  readonly vote: VerifiedVote;
  readonly sinceMs: number;
  readonly waiters: Waiter[];
}

/** One transaction's part in one round trip. */
export interface Turn {
  readonly tx: PendingTx;
  readonly base: VersionedSnapshot;
  readonly decision: Decision;
  readonly votes: readonly PendingVote[];
  /** Whether this decision judged the deadline. */
  readonly judged: boolean;
  /** Null unless one of the votes is traced. */
  readonly spanned: VoteTurn | null;
}

export const hasWork = (work: Work): boolean =>
  work.votes.length > 0 || work.overdueSinceMs !== null || work.hasDissenters;

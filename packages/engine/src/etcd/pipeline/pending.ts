import type { Decision, TxId, VerifiedVote } from "@quorate/core";
import type { VersionedSnapshot } from "@quorate/ports";
import type { VoteTurn } from "../../trustee/monitoring/vote-turn.ts";
import type { CastOutcome } from "../../trustee/receipts/refusal.ts";

/**
 * An id's state in the pipeline.
 *
 *     first vote or deadline → WAITING ⇄ COMMITTING
 *                                 └→ DONE ←┘
 *
 * WAITING → COMMITTING  its turn has come, its owner has every vote, or a vote dissents
 * WAITING → DONE        other nodes have recorded all its work
 * COMMITTING → WAITING  the commit failed, or work is left
 * COMMITTING → DONE     no work is left
 *
 * Work can be added in WAITING and COMMITTING, and `stop` moves both to DONE. DONE is final: new
 * work creates a new entry.
 */
type State = "WAITING" | "COMMITTING" | "DONE";

/** The inputs that wait for an id's next decision. */
interface Work {
  readonly votes: PendingVote[];
  /**
   * When this node saw the deadline start, by the monotonic clock. Null until the deadline has
   * passed.
   */
  overdueSinceMs: number | null;
  /**
   * Whether some dissenters' violations did not fit into the last commit, and still have to be
   * written.
   */
  hasDissenters: boolean;
}

export interface PendingTx extends Work {
  readonly txId: TxId;
  readonly rank: number;
  state: State;
  dueMs: number;
  /** Consecutive failed attempts. */
  failures: number;
}

export type Waiter = (outcome: CastOutcome) => void;

export interface PendingVote {
  readonly vote: VerifiedVote;
  readonly sinceMs: number;
  readonly waiters: Waiter[];
}

/** One id's part of a batched commit: its input, and the decision to be written. */
export interface Turn {
  readonly tx: PendingTx;
  readonly base: VersionedSnapshot;
  readonly decision: Decision;
  readonly votes: readonly PendingVote[];
  /** Whether this decision handled the id's expired deadline. */
  readonly judged: boolean;
  /** Null unless one of the votes is traced. */
  readonly spanned: VoteTurn | null;
}

export const hasWork = (work: Work): boolean =>
  work.votes.length > 0 || work.overdueSinceMs !== null || work.hasDissenters;

import type { Decision, Epoch, NodeId, TxId, VerifiedVote, Vote } from "@quorate/core";
import type { VersionedSnapshot } from "@quorate/core/ports";
import type { CastOutcome, VoteTurn } from "@quorate/engine";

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
  /** In order of arrival. During a commit, votes are only appended. */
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
  readonly voters: Voters;
  state: State;
  dueMs: number;
  /** Consecutive failed attempts. */
  failures: number;
}

/**
 * The trustees whose votes on one id have been queued. It spares the pipeline a search of the
 * pending votes for each new vote, which is quadratic in the number of trustees.
 */
export class Voters {
  readonly #first = new Map<NodeId, VerifiedVote>();
  /** The epoch of all votes so far. Undefined before the first vote, and null once they differ. */
  #epoch: Epoch | null | undefined;

  add(verified: VerifiedVote, { nodeId, epoch }: Vote): void {
    if (!this.#first.has(nodeId)) this.#first.set(nodeId, verified);
    this.#epoch = this.#epoch === undefined || this.#epoch === epoch ? epoch : null;
  }

  clear(): void {
    this.#first.clear();
  }

  /** The first vote that was queued in this name. It may have been settled since. */
  firstOf(nodeId: NodeId): VerifiedVote | undefined {
    return this.#first.get(nodeId);
  }

  /**
   * False if no queued vote has this vote's name or key. Under another epoch, the same key may have
   * another name.
   */
  mayInclude({ nodeId, epoch }: Vote): boolean {
    return this.#epoch !== epoch || this.#first.has(nodeId);
  }
}

export type Waiter = (outcome: CastOutcome) => void;

export interface PendingVote {
  readonly vote: VerifiedVote;
  readonly sinceMs: number;
  /** Null for the votes of other trustees, which no caller awaits. */
  waiters: Waiter[] | null;
}

/** The pending votes that concern a new vote on the same id. */
interface EarlierVotes {
  /** The vote with the same name and value. */
  readonly same: PendingVote | undefined;
  /** Whether any vote has the same name. */
  readonly hasName: boolean;
  /** The votes with the same key. */
  readonly others: readonly VerifiedVote[];
}

export const NO_VOTES: EarlierVotes = { same: undefined, hasName: false, others: [] };

export function votesBy(verified: VerifiedVote, pending: readonly PendingVote[]): EarlierVotes {
  const { nodeId, value } = verified.vote;
  const named = pending.filter(({ vote }) => vote.vote.nodeId === nodeId);
  return {
    same: named.find(({ vote }) => vote.vote.value === value),
    hasName: named.length > 0,
    others: pending.map(({ vote }) => vote).filter(({ peerId }) => peerId === verified.peerId),
  };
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

import type { NodeId, PreVote, QuestionName } from "@quorate/core";

/** A page of the names that await this trustee. */
export interface PendingQuestions {
  readonly questions: readonly {
    readonly name: QuestionName;
    /** Those that have a value. */
    readonly trustees: readonly NodeId[];
    /** Only if this trustee has a value too, and must correct or confirm it. */
    readonly dissenters?: readonly NodeId[];
  }[];
  /** It counts all pages. */
  readonly total: number;
  /** False while the node knows that it lacks some. */
  readonly isComplete: boolean;
}

/** The exchange of pre-votes, as the questions use it. No method throws or waits. */
export interface PreVotes {
  /** Tells the other trustees. Each replaces this trustee's earlier one, and must be durable. */
  publish(preVotes: readonly PreVote[]): void;
  /**
   * Call once all pre-votes from before this start are published. Until then, the others do not count
   * this node as online.
   */
  onLoaded(): void;
  /** Call when the backend asks or resumes these names. The node then gets all pre-votes on them. */
  onAsked(names: readonly QuestionName[]): void;
  /**
   * Call when the names have a record, asked here or not. The others' pre-votes on them are dropped, and this trustee's are
   * no longer offered. A later `publish` of such a name is a late value, which is offered for a day.
   */
  onResults(names: readonly QuestionName[]): void;
  /**
   * Asks a trustee for its pre-vote on a name, in whatever state its question is. It is sent when that
   * trustee is online, and once for each of its starts, so a repeated call is cheap.
   */
  request(nodeId: NodeId, name: QuestionName): void;

  /** The other trustees' newest pre-votes on a name. */
  on(name: QuestionName): ReadonlyMap<NodeId, PreVote>;
  /** Whether this node has all the changes that the trustee has recently announced. */
  isOnline(nodeId: NodeId): boolean;
  isConnected(nodeId: NodeId): boolean;
  /** The names for which other trustees have a value, and this trustee has none. */
  pending(after: QuestionName | null, limit: number): PendingQuestions;
}

/** The questions, as the exchange uses them. All but `isOpen` and `onPresence` may throw. */
export interface PreVoteHost {
  /** This trustee's pre-vote, in whatever state its question is. Null if the name was never asked. */
  own(name: QuestionName): PreVote | null;
  /** Whether the node knows a record of the name, asked here or not. */
  hasRecord(name: QuestionName): boolean;
  /** Whether the name has a result that differs from this trustee's value. */
  isOverruled(name: QuestionName): boolean;
  /**
   * Whether the question is waiting or disputed here. It reads only memory, and must be current when
   * the question's pre-vote is published.
   */
  isOpen(name: QuestionName): boolean;
  /** Called with each batch of pre-votes, once `on` shows them. */
  onPreVotes(nodeId: NodeId, preVotes: readonly PreVote[]): void;
  /** Called with pre-votes on names with a record, which are not kept. If it throws, they come again. */
  onLateValues(nodeId: NodeId, preVotes: readonly PreVote[]): void;
  /** Called when a trustee goes online or offline, connects or disconnects. */
  onPresence(): void;
}

import type { Charter } from "../../charter/charter.ts";
import type { SignedCharter } from "../../charter/charter-file.ts";
import type { Epoch, QuestionName, TxId, Value } from "../../ids.ts";
import type { RefusedByRules } from "../../tally/decide.ts";
import type { VerifiedVote } from "../../vote/verify.ts";
import type { SignedVote } from "../../vote/vote.ts";
import type { Check } from "../check.ts";
import type { StaleMark } from "../journals/stale-mark.ts";
import type { AbortOptions } from "../lifecycle.ts";
import type {
  ChangeSet,
  CharterProposal,
  ClusterConfig,
  NodeReports,
  ReadConfigOptions,
  SignatureAnswers,
  TallyReader,
  TallyRecorder,
} from "../tally-store.ts";
import type { Counter, Gauge, Histogram } from "../telemetry/metrics.ts";
import type { OpenIndex } from "../transaction-lists.ts";
import type { BlockTracing } from "./block-tracing.ts";

/**
 * Gives all trustees' votes one order, and decides on them: through etcd, or by the trustees' own
 * log. Votes go in through the `VoteRecorder`, and decisions come out through the `NodeTally`.
 *
 * A mode calls `wire` once its tally is readable, and then `run`. `test/sim/ordering` holds the contract.
 */
export interface Ordering {
  wire(node: OrderingHost, hooks: RecorderHooks): VoteRecorder;
  /**
   * Runs until aborted, and registers its listeners before its first `await`. If it rejects, the
   * node must exit.
   */
  run(options: { readonly signal: AbortSignal }): Promise<void>;
  /**
   * Whether the node may sign new votes. False while the ordering may hold an earlier vote of this
   * trustee that the tally does not show yet, since a new vote could contradict it.
   */
  readonly mayVote: boolean;
  /** The ordering's readiness checks. */
  checks(): readonly Check[];
}

/** Keeps verified votes until the tally has them or the rules refuse them. */
export interface VoteRecorder {
  /** Queues a vote, and resolves with its outcome. Never rejects. Idempotent. */
  record(vote: VerifiedVote): Promise<CastOutcome>;
  /** Like `record`, without waiting. @returns false when the queue is full or stopped */
  offer(vote: VerifiedVote): boolean;
  readonly pendingVotes: number;
  isPending(txId: TxId): boolean;
  /**
   * Call this after the node has applied changes to these ids in its in-memory view of the tally.
   */
  onView(touched: Iterable<TxId>): void;
  /** Waits for the pending votes, at most until the signal aborts. */
  drain(options?: AbortOptions): Promise<void>;
  /** Stops recording. Pending and future votes get the outcome STOPPED. */
  stop(): void;
}

export interface RecorderHooks {
  /**
   * Called when a trustee has voted for two values on one id, before `second` is queued. `first`
   * may already be recorded.
   */
  readonly onConflict: (first: SignedVote, second: VerifiedVote) => void;
  /**
   * Called when the voting rules refuse a vote. Never called synchronously from `offer` or
   * `record`.
   */
  readonly onRefused: (vote: VerifiedVote, code: RefusedByRules) => void;
  readonly metrics: RecorderMetrics;
  /** Traces the execution of blocks, in BFT mode. If absent, no block is traced. */
  readonly blockTracing?: BlockTracing | undefined;
}

export interface RecorderMetrics {
  readonly pendingVotes: Gauge;
  readonly recordLatency: Histogram;
  readonly thresholdReached: Counter;
  readonly transactionsAborted: Counter<"reason">;
  readonly votesRejectedByzantine: Counter<"type">;
}

/** An event that a node has observed through its own clock or its own endpoints. */
export type NodeObservation =
  /** The node has seen these ids in the contract, at a final block. */
  | { readonly kind: "confirmed"; readonly txIds: ReadonlySet<TxId> }
  /** The node has verified the charters again. */
  | { readonly kind: "charters"; readonly config: ClusterConfig }
  /** An id's deadline has passed. It began at `sinceMs`, by the monotonic clock. */
  | { readonly kind: "overdue"; readonly txId: TxId; readonly sinceMs: number };

/**
 * The charters that a node has verified against the contract. The ordering may know older or newer
 * charters.
 */
export interface NodeCharters {
  /** All verified charters, starting with the first. */
  verified(): readonly SignedCharter[];
  /** The charters whose signatures the contract currently accepts, newest first. */
  counting(): readonly Charter[];
  /**
   * A final block from which on the contract rejects all signatures made under this epoch's
   * charter. Null if there is no such block yet.
   */
  closedAt(epoch: Epoch): bigint | null;
}

/** The interface that a node offers to its ordering. */
export interface OrderingHost {
  readonly charters: NodeCharters;
  /** The listener is called synchronously, and must not throw. */
  observe(listener: (observation: NodeObservation) => void): void;
  /** The value that the node has read from the contract at a final block, or null. */
  confirmedValue(txId: TxId): Value | null;
  /** Whether the node has confirmed the id's result, or knows that its abort is final. */
  hasEnded(txId: TxId): boolean;
  /**
   * Asks the node to look up the id in the contract soon. Resolves after the lookup, or when the
   * signal aborts.
   */
  lookAtContract(txId: TxId, options: { readonly signal: AbortSignal }): Promise<void>;
  /**
   * Call this when the node's vote journal may lack votes, for example because its disk was lost or
   * restored.
   */
  noteGaps(): void;
  readonly staleMark: StaleMark;
  /** The current time between two frames of a busy node's votes, in ms. */
  frameIntervalMs(): number;
}

/** The changes of the tally, for one node. */
export interface NodeFeed {
  /**
   * Calls back with each change set after `after`, in order and one at a time, until aborted.
   * A node watches once, from a revision that it has read since `load`. Revisions of different
   * nodes need not be comparable.
   */
  watch(
    after: bigint,
    onChanges: (set: ChangeSet) => void | Promise<void>,
    options: AbortOptions,
  ): Promise<void>;
}

/**
 * Repairs for a tally that other parties can write. A tally that the node computes itself needs
 * none.
 */
export interface TallyRepairs extends OpenIndex {
  restoreBan: TallyRecorder["restoreBan"];
}

/** What a node needs from the tally, in both ordering modes. */
export interface NodeTally extends TallyReader, NodeFeed, NodeReports, SignatureAnswers {}

/** Where a process reads the charters. */
export interface CharterStore {
  readConfig(options?: ReadConfigOptions): Promise<ClusterConfig>;
  readProposals(options?: AbortOptions): Promise<readonly CharterProposal[]>;
}

/**
 * Keeps etcd's copy of the charters complete. The consensus log needs no such help: it loses no
 * charter, and adopts the next one in a block.
 */
export interface CharterRepairs {
  /** Writes back any of the known charters that the store has lost. Idempotent. */
  restoreCharters(known: readonly SignedCharter[], options?: AbortOptions): Promise<void>;
  /**
   * Records that the next charter is in force. Idempotent.
   * @returns "conflict" if another process recorded it first. The change then arrives through the
   * tally's feed
   */
  advanceCharter(
    next: SignedCharter,
    epochVersion: bigint,
    options?: AbortOptions,
  ): Promise<"changed" | "conflict">;
}

/**
 * The outcome of casting a vote. The API's table of refusals has a row for each kind except
 * RECORDED.
 */
export type CastOutcome =
  /** RECORDED: the vote is in the tally, written by this node or another. */
  | { readonly kind: "RECORDED" | RefusedByRules }
  /**
   * QUOTA: the vote would exceed the trustee's limit of lone ids, which are ids with too few votes
   * to start their deadline.
   */
  | { readonly kind: "QUEUE_FULL" | "QUOTA" | "STOPPED" | "JOURNAL_FAILED" | "NOT_A_TRUSTEE" }
  /** The id is a question's name, or one of its attempts, whose votes only the node casts. */
  | { readonly kind: "ID_OF_QUESTION"; readonly name: QuestionName }
  /** The node is overloaded, and has dropped the vote. */
  | { readonly kind: "OVERLOADED" }
  /**
   * The node has not caught up with the consensus log, which may hold an earlier vote that the node
   * has lost.
   */
  | { readonly kind: "REJOINING" }
  /**
   * The node can't tell whether the id was used before and deleted from etcd, for example because
   * neither its local index nor the contract answers. Nothing is signed.
   */
  | { readonly kind: "UNCHECKED" }
  /**
   * This trustee has already signed, queued or parked another value for this id, so signing this
   * value would be a double vote.
   */
  | { readonly kind: "ALREADY_VOTED"; readonly value: Value };

/** The trustees' log as one node sees it, for its metrics, page and `status`. */
export interface LogStatus {
  /** The height of the last block that this node has executed. */
  readonly height: number;
  /** The consensus round of the next block. It increases each time a leader fails. */
  readonly round: number;
  /** The name of the trustee that proposes in this round. */
  readonly leader: string;
  /** Trustees that this node is connected to, itself included. */
  readonly connected: number;
  /**
   * The number of connected trustees that can sign blocks: they have their consensus journal, and
   * are not halted.
   */
  readonly signing: number;
  /** The number of decided results that this node has not yet seen confirmed. */
  readonly undelivered: number;
  /** The number of trustees that must sign each block. */
  readonly needed: number;
  /**
   * The number of blocks that this node lacks and that f + 1 peers have, where f is the number of
   * tolerated faults.
   */
  readonly behind: number;
  /** How long work has waited for the next block; 0 while the consensus log is idle. */
  readonly waitMs: number;
  /** The block height of this node's newest snapshot, or 0 if it has none. */
  readonly snapshotHeight: number;
  /** Whether this node's state differs from a quorum's. If so, it signs nothing. */
  readonly hasDiverged: boolean;
}

import type { Receipt } from "../evidence/receipt.ts";
import type { ReputationState } from "../evidence/reputation.ts";
import type { Epoch, NodeId, PeerId, TxId, Value } from "../ids.ts";
import type { Violation } from "../tally/tally.ts";
import type { FramePart } from "../vote/frame-part.ts";
import type { Vote } from "../vote/vote.ts";
import type { LedgerAppend } from "./ledger.ts";
import type { AbortOptions } from "./lifecycle.ts";
import type { HistoryContinuity, Rollback } from "./servers/continuity.ts";

interface Revised {
  /** The etcd revision that made the change. */
  readonly revision: bigint;
}

export interface VoteRow extends Revised, Omit<Vote, "charter"> {
  readonly kind: "vote";
  readonly peerId: PeerId;
  readonly signature: Uint8Array;
  /** The vote's Merkle proof (leaf, path, signature) as JSON text. */
  readonly proofJson: string;
}

/**
 * Several votes that one trustee signed together. Each gets a row that holds only its value and
 * index as a proof, and their shared Merkle multiproof is stored once.
 */
export interface PartRow extends Revised {
  readonly kind: "part";
  readonly peerId: PeerId;
  readonly part: FramePart;
  /** The result of `formatPart`. */
  readonly partJson: string;
}

export interface ViolationRow extends Revised, Omit<Violation, "nodeId" | "evidence"> {
  readonly kind: "violation";
  readonly nodeId: NodeId | null;
  readonly evidenceJson: string;
  /**
   * False if the evidence failed verification. The row is then kept, but lowers no trustee's score.
   */
  readonly verified: boolean;
}

/** A ban whose evidence was verified. For each peer, the history keeps the longest-lasting ban. */
export interface BanRow extends Revised {
  readonly kind: "ban";
  readonly peerId: PeerId;
  readonly nodeId: NodeId | null;
  readonly reason: string;
  readonly grade: "PROOF" | "OPINION";
  /** The only epoch in which the ban applies, or null if the ban is permanent. */
  readonly epoch: Epoch | null;
  readonly bannedAtMs: number;
  readonly evidenceJson: string;
}

export interface ReceiptRow extends Revised {
  readonly kind: "receipt";
  readonly receipt: Receipt;
}

export interface TransactionRow extends Revised {
  readonly kind: "transaction";
  readonly txId: TxId;
  readonly status: string;
  readonly reason: string | null;
  readonly value: Value | null;
  readonly epoch: Epoch;
  readonly openedAtMs: number;
  readonly recordJson: string;
}

/** One change in etcd, as a row of the history in PostgreSQL. */
export type AuditRow = VoteRow | PartRow | ViolationRow | BanRow | ReceiptRow | TransactionRow;

export interface AuditBatch {
  /** All changes up to and including this etcd revision are in `rows` or in earlier batches. */
  readonly revision: bigint;
  /**
   * Set if more rows of the same etcd revision follow in another batch. These rows are stored, but
   * the revision is not yet marked as copied.
   */
  readonly partial?: true;
  readonly rows: readonly AuditRow[];
  /**
   * Ledger entries to store atomically with the rows. If another process has extended the ledger
   * first, the whole batch is rejected as stale.
   */
  readonly ledger?: LedgerAppend | undefined;
  /** Replaces the stored bookmark, from `TallyFeed.bookmark`. */
  readonly bookmark?: string | undefined;
  /** Replaces the stored rollback, when the ledger's entries include its gap. */
  readonly rollback?: Rollback | undefined;
}

/** One peer's reputation, as computed from the history. */
export interface ReputationRow {
  readonly peerId: PeerId;
  readonly nodeId: NodeId | null;
  /** The input from which core's `scoreAt` computes the peer's score. */
  readonly state: ReputationState;
  readonly totalVotes: number;
  /** The number of the peer's violations whose evidence is valid. */
  readonly violationsCount: number;
  /**
   * The number of periods in which the peer missed deadlines. Each period lowers the score once,
   * however many deadlines were missed.
   */
  readonly absences: number;
  /**
   * When the peer's newest vote was issued. If it never voted, the earliest time in any row about
   * it.
   */
  readonly lastSeenMs: number;
}

/**
 * Identifies the etcd cluster that the history is copied from. Restoring a snapshot starts a new
 * lineage, because etcd then reuses revision numbers for different changes.
 */
export interface HistoryLineage {
  /**
   * The etcd cluster's id, or the new id that it was given by a restore. Null until an id is
   * stored.
   */
  readonly id: string | null;
  /**
   * How many times copying has started over, because etcd was replaced or rolled back, or had
   * compacted revisions that were not copied yet.
   */
  readonly restarts: number;
}

/**
 * The history of etcd's changes, kept in PostgreSQL. A restore of etcd reuses revision numbers, so
 * it starts a new `lineage`, whose revisions sort after all earlier ones.
 *
 * The last copied revision is stored in the same database transaction as the rows, so each change
 * is recorded exactly once even if a batch is repeated. That transaction also updates scores with
 * core's `reputationAfter`, in revision order and only from new rows. Good conduct is credited once
 * per id and trustee, when the id is first seen SUBMITTED or CONFIRMED, from the votes recorded by
 * then.
 */
export interface AuditLog extends HistoryContinuity {
  /**
   * The last etcd revision that was copied to the history. Null before the first complete batch of
   * the current lineage.
   */
  position(options?: AbortOptions): Promise<bigint | null>;
  lineage(options?: AbortOptions): Promise<HistoryLineage>;
  /**
   * Records which etcd cluster the history is copied from. With a null `reason`, this only names
   * the current lineage. With a reason (etcd was replaced or rolled back), a new lineage starts:
   * the position becomes null, and later rows may not undo earlier decisions. The lineage and its
   * reason are kept permanently.
   * @param expected the values that `position` and `lineage` returned
   * @returns "stale" if those values have changed since, in which case nothing was written
   */
  beginLineage(
    expected: { readonly position: bigint | null; readonly restarts: number },
    next: {
      readonly id: string;
      readonly reason: string | null;
      /** Stored with the new lineage, if a rollback is its reason. */
      readonly rollback?: Rollback | undefined;
    },
    options?: AbortOptions,
  ): Promise<"begun" | "stale">;
  /**
   * Appends a batch in one transaction, if the last copied revision is still `expected`.
   * @returns "stale" if another process appended first, in which case nothing was written
   */
  append(
    expected: bigint | null,
    batch: AuditBatch,
    options?: AbortOptions,
  ): Promise<"appended" | "stale">;
  /**
   * Every peer that has ever voted or committed a violation, ordered by peer id. If there are more
   * than `LIMITS.reputationsMax`, the worst are returned.
   */
  reputations(options?: AbortOptions): Promise<readonly ReputationRow[]>;
}

import type {
  Epoch,
  NodeId,
  PeerId,
  Receipt,
  ReputationState,
  TxId,
  Value,
  Violation,
  Vote,
} from "@quorate/core";
import type { LedgerAppend } from "./ledger.ts";
import type { AbortOptions } from "./lifecycle.ts";

interface Revised {
  /** The etcd revision that made the change. */
  readonly revision: bigint;
}

export interface VoteRow extends Revised, Omit<Vote, "charter"> {
  readonly kind: "vote";
  readonly peerId: PeerId;
  readonly signature: Uint8Array;
  /** The self-contained proof (leaf, path, signature) as JSON text. Only value and index, if a `PartRow` has the proof. */
  readonly proofJson: string;
}

/** Some votes of one frame, with the proof that they share. */
export interface PartRow extends Revised {
  readonly kind: "part";
  readonly signature: Uint8Array;
  readonly partJson: string;
}

export interface ViolationRow extends Revised, Omit<Violation, "nodeId" | "evidence"> {
  readonly kind: "violation";
  readonly nodeId: NodeId | null;
  readonly evidenceJson: string;
  /** False: the evidence was verified and does not hold. It is kept, and lowers nobody's score. */
  readonly verified: boolean;
}

/** A ban whose evidence was verified. Of each peer history keeps the one that lasts longest. */
export interface BanRow extends Revised {
  readonly kind: "ban";
  readonly peerId: PeerId;
  readonly nodeId: NodeId | null;
  readonly reason: string;
  readonly grade: "PROOF" | "OPINION";
  /** The only charter under which it holds; null: for ever. */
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

/** One change in etcd, as history keeps it. */
export type AuditRow = VoteRow | PartRow | ViolationRow | BanRow | ReceiptRow | TransactionRow;

export interface AuditBatch {
  /** All changes up to and including this etcd revision are in `rows` or in earlier batches. */
  readonly revision: bigint;
  /** More of the same revision follows: the rows are recorded, and the position stays where it is. */
  readonly partial?: true;
  readonly rows: readonly AuditRow[];
  /** Stored with the rows, or neither is. A stale one makes the batch stale. */
  readonly ledger?: LedgerAppend | undefined;
}

/** What history makes of one peer. */
export interface ReputationRow {
  readonly peerId: PeerId;
  readonly nodeId: NodeId | null;
  /** For core's `scoreAt`. */
  readonly state: ReputationState;
  readonly totalVotes: number;
  /** Violations that are supported. */
  readonly violationsCount: number;
  /** The number of stretches of absence. Each lowers the score once, however many silences it has. */
  // oxlint-disable-next-line typescript/no-explicit-any -- 0.1.0's rows lack it, and 0.2.0 reads a number
  readonly absences?: any;
  /** When its newest vote was issued; for a peer that never voted, the earliest time that a row about it has. */
  readonly lastSeenMs: number;
}

/**
 * Which etcd the history is of. A restored snapshot makes another one out of it: revisions begin again at an older
 * one, and mean other changes.
 */
export interface HistoryLineage {
  /** The etcd cluster's own id, or what a restore left in its place; null before any was noted. */
  readonly id: string | null;
  /** How often history began again with another etcd. */
  readonly restarts: number;
}

/**
 * The history in PostgreSQL. Revisions are those of the etcd that `lineage` names; those of an earlier one count as
 * earlier, whatever their numbers. The position is stored in the same database
 * transaction as the rows, so each change is recorded exactly once however
 * often a batch is repeated. Scores are folded with core's `reputationAfter` in that same
 * transaction, in order of revision and only from rows that were not there before; good conduct is
 * counted once per transaction and trustee, when the transaction is first seen SUBMITTED or
 * CONFIRMED, from the votes recorded by then.
 */
export interface AuditLog {
  /** The last revision recorded of the present lineage; null before its first batch. */
  position(options?: AbortOptions): Promise<bigint | null>;
  lineage(options?: AbortOptions): Promise<HistoryLineage>;
  /**
   * Notes which etcd the history is of. Without a reason it is the one that it was of all along, and nothing else changes.
   * With a reason (it is another one, or has gone back) history begins again: the position is null, and what comes may
   * not undo what an earlier etcd had decided. Kept for ever, with the reason.
   * @param expected as `position` and `lineage` told before
   * @returns "stale" when they have changed since; nothing was done.
   */
  beginLineage(
    expected: { readonly position: bigint | null; readonly restarts: number },
    next: { readonly id: string; readonly reason: string | null },
    options?: AbortOptions,
  ): Promise<"begun" | "stale">;
  /**
   * Appends a batch if it starts after `expected`, in one transaction.
   * @returns "appended", or "stale" (another projector was faster; nothing changed).
   */
  append(
    expected: bigint | null,
    batch: AuditBatch,
    options?: AbortOptions,
  ): Promise<"appended" | "stale">;
  /** Everybody who ever voted or violated, by peer id; at most `LIMITS.reputationsMax`, the worst first to be in. */
  reputations(options?: AbortOptions): Promise<readonly ReputationRow[]>;
}

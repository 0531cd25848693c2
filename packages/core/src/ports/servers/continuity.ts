import type { TxId } from "../../ids.ts";
import type { AbortOptions } from "../lifecycle.ts";

/**
 * Detects a rollback: etcd has gone back to an older copy of its data, and kept its cluster id. It
 * then reuses revision numbers for different changes, so the numbers alone can't show it.
 */
export interface TallyContinuity {
  /**
   * Describes the content of the newest revisions that this client's watches have delivered. It
   * asks no server, so it never mixes revisions from before and after a rollback.
   * @returns an opaque text to store, or null before the first revision
   */
  bookmark(): Promise<string | null>;
  /**
   * Compares a bookmark with the store. It writes nothing. No write to the store can make a
   * bookmark fail, and neither can a compaction.
   * @returns the evidence of a rollback, or null if there is none or the text is unreadable
   */
  findRollback(bookmark: string, options?: AbortOptions): Promise<string | null>;
  /**
   * Rewrites the beacon, a key that only a submitter may write. Every bookmark includes its
   * revision, which reveals a rollback even after the bookmarked revisions are compacted.
   * @param rollbackAtMs when history last noticed a rollback, or 0. A later stored time is kept
   */
  writeBeacon(rollbackAtMs: number, options?: AbortOptions): Promise<void>;
  /** When a submitter last noticed a rollback, or 0. */
  readBeacon(options?: AbortOptions): Promise<number>;
}

/** A rollback of etcd, as history has recorded it. */
export interface Rollback {
  /** When it was noticed. */
  readonly atMs: number;
  /** What etcd has lost, for the operator. */
  readonly loss: string;
  /** False until the ledger has a gap entry for it, or needs none. */
  readonly isInLedger: boolean;
}

export interface ContinuityState {
  /**
   * The last bookmark that was stored in the current lineage. Releases up to 0.5.0 store none, so
   * it may be null, or older than the position.
   */
  readonly bookmark: string | null;
  /** The newest rollback. */
  readonly rollback: Rollback | null;
}

/** What history keeps in order to detect a rollback of etcd, and to report it. */
export interface HistoryContinuity {
  continuity(options?: AbortOptions): Promise<ContinuityState>;
  /** The ids that changed last in the current lineage and were not purged, newest first. */
  newestIds(limit: number, options?: AbortOptions): Promise<readonly TxId[]>;
}

/** What a node last saw of etcd. */
export interface SeenEtcd {
  /** etcd's cluster id. */
  readonly lineage: string;
  readonly bookmark: string | null;
  /** The beacon's value. */
  readonly rollbackAtMs: number;
  /**
   * Since when the node has waited for a submitter to say whether a rollback explains a record
   * without a decision. Null if it does not wait.
   */
  readonly suspectedAtMs: number | null;
}

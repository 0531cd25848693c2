import type { Absence } from "../evidence/absence.ts";
import type { NodeId, TxId } from "../ids.ts";
import type { Violation } from "../tally/tally.ts";
import type { AbortOptions } from "./lifecycle.ts";

export interface ViolationQuery {
  readonly txId?: TxId | undefined;
  /** Lists only the violations of this trustee, given as a node id or a peer id. */
  readonly trustee?: string | undefined;
  /**
   * Lists only the first missed deadline of each period in which a trustee was absent. It has no
   * effect with `txId`.
   */
  readonly groupAbsences: boolean;
  /** The pagination cursor: the previous page's `next`, or null for the first page. */
  readonly after: string | null;
  readonly limit: number;
}

export interface PastViolation extends Omit<Violation, "nodeId" | "evidence"> {
  readonly nodeId: NodeId | null;
  /**
   * The trustee's period of absence that starts with this missed deadline. Set only if the query
   * has `groupAbsences`.
   */
  readonly absence?: Absence;
}

/**
 * Reads violations from the permanent history, which keeps them after they are purged from the
 * tally.
 */
export interface ViolationHistory {
  /**
   * Lists verified violations in the order in which they were recorded. Each page scans a bounded
   * number of rows, so it may be short or empty. The list ends only when `next` is null.
   * @throws StoreError
   */
  list(
    query: ViolationQuery,
    options?: AbortOptions,
  ): Promise<{ readonly violations: readonly PastViolation[]; readonly next: string | null }>;
  /**
   * Reads one verified violation, with its evidence exactly as stored.
   * @throws StoreError
   */
  read(
    id: Pick<Violation, "txId" | "peerId" | "type">,
    options?: AbortOptions,
  ): Promise<(PastViolation & { readonly evidence: unknown }) | null>;
}

/**
 * Selects at most `limit` rows, oldest first, that are older than `olderThanMs` by the store's own
 * clock.
 */
export interface PruneQuery {
  readonly olderThanMs: number;
  readonly limit: number;
}

/**
 * Deletes bulky history rows that are no longer needed. Each call is one transaction, may run in
 * several processes at once, and resolves with the number pruned. I/O failures reject with
 * StoreError.
 */
export interface HistoryPruning {
  /**
   * Deletes the signed transactions, transitions and certificate of each final nonce whose results
   * are all confirmed.
   */
  pruneDeliveries(query: PruneQuery, options?: AbortOptions): Promise<number>;
  /** Deletes old receipts, which are nodes' signed statements that they refused a vote. */
  pruneReceipts(query: PruneQuery, options?: AbortOptions): Promise<number>;
}

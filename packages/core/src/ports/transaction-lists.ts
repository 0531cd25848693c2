import type { TxId } from "../ids.ts";
import type { TxRecord } from "../tally/tally.ts";
import type { TxStatus } from "../tally/vote-fsm.ts";
import type { AbortOptions } from "./lifecycle.ts";

export interface ListedTransaction {
  readonly txId: TxId;
  readonly status: TxStatus;
  readonly record: TxRecord;
  /**
   * The revision at which the id was opened. A store that does not track this gives its current
   * revision.
   */
  readonly created: bigint;
  /** The modification revision of the id's status key, as in `VersionedSnapshot`. */
  readonly version: bigint;
}

export interface PageRequest {
  /** The pagination cursor: the previous page's `next`, or null for the first page. */
  readonly after: string | null;
  /** The maximum page size, from 1 to 1,000. */
  readonly limit: number;
}

/**
 * One page of a list of ids. A page may be short or empty, and the list ends only when `next` is
 * null.
 */
export interface TransactionsPage {
  readonly transactions: readonly ListedTransaction[];
  /** Ids in the list that lack a readable status or record. `version` is 0 without a status. */
  readonly orphans: readonly { readonly txId: TxId; readonly version: bigint }[];
  readonly next: string | null;
}

/**
 * Lists ids in pages whose cost does not grow with the store's size. Each store chooses the order.
 * Concurrent writes never hide an id that belongs in the list throughout the scan.
 */
export interface TransactionLists {
  /**
   * Lists the ids in the index of open ids, which commits update according to `indexChangeOf`. The
   * index is only a hint: it may list finished ids and lack open ones. Never vote on an id or
   * delete it just because the index lacks it.
   */
  listOpen(page: PageRequest, options?: AbortOptions): Promise<TransactionsPage>;
  /**
   * Lists every id that has a status. The list can be very long, so read all of it only in
   * background work.
   */
  listStored(page: PageRequest, options?: AbortOptions): Promise<TransactionsPage>;
}

export interface IndexRepair {
  readonly txId: TxId;
  /** The id's version when it was listed. The repair is skipped if the id has changed since. */
  readonly version: bigint;
  readonly change: "add" | "remove";
}

/** Repairs the index of open ids. Only a store that is shared with other writers needs this. */
export interface OpenIndex {
  /**
   * Adds or removes index entries. Idempotent, and writes nothing for an entry that is already
   * correct. The ids in one call must be distinct.
   */
  repairIndex(repairs: readonly IndexRepair[], options?: AbortOptions): Promise<void>;
}

import type { TxId, Value } from "@quorate/core";
import type { AbortOptions } from "./lifecycle.ts";
import type { PurgeLevel } from "./tally-store.ts";

export interface PurgeablePage {
  readonly txIds: readonly TxId[];
  /** Where the next page begins; null at the end. */
  readonly next: string | null;
}

/** A final result whose record has been purged from the tally. */
export interface PurgedResult {
  readonly txId: TxId;
  readonly value: Value;
  /** A block at which the contract held it; null when the database names none. */
  readonly blockNumber: bigint | null;
}

/** A transaction that collects votes is overdue when history took its record longer ago, or its epoch is an earlier one. */
export interface Overdue {
  readonly waitingForMs: number;
  readonly beforeEpoch: number;
}

/**
 * What history knows of when things may go, and what of its own it lets go. All calls are idempotent and work on
 * bounded numbers of rows, each in one database transaction. I/O failures reject with StoreError.
 * Ages are in ms, and only the store's own clock tells them: a wrong clock elsewhere must make nothing older.
 * Violations, bans, their ends, receipts, transactions and tombstones stay for ever.
 */
export interface RetentionStore {
  /**
   * Settled transactions that the tally need not hold any more at this level, oldest first, and that `notePurged` was not
   * told of: ABORTED_BYZANTINE without a submission under way, or CONFIRMED with its submission FINALIZED, its
   * confirmation noted and its tombstone there, so that it can't be submitted again.
   * @param query `settledForMs`: longer ago than this history first saw it settled; `after` is the `next` of the page before
   */
  purgeable(
    query: {
      readonly level: PurgeLevel;
      readonly settledForMs: number;
      readonly after: string | null;
      readonly limit: number;
    },
    options?: AbortOptions,
  ): Promise<PurgeablePage>;
  /** Notes that the tally holds these no more at this level. "all" implies "votes". */
  notePurged(txIds: readonly TxId[], level: PurgeLevel, options?: AbortOptions): Promise<void>;
  /** Those of these ids that are final with a tombstone, and were noted as purged at level "all". In any order. */
  purgedResults?(txIds: readonly TxId[], options?: AbortOptions): Promise<readonly PurgedResult[]>;
  /** The block of the active submission that was confirmed last; 0 when there is none. */
  newestResultBlock?(options?: AbortOptions): Promise<bigint>;
  /** Overdue transactions that `noteDropped` was not told of since they last opened, in the order of ids. */
  overdue(
    query: Overdue & { readonly after: TxId | null; readonly limit: number },
    options?: AbortOptions,
  ): Promise<readonly TxId[]>;
  /** Notes that the tally holds these no more. One that has opened again meanwhile is not overdue, and stays as it is. */
  noteDropped(txIds: readonly TxId[], due: Overdue, options?: AbortOptions): Promise<void>;
  /** Moves submissions that were confirmed longer ago than this from the active ones to the archive, oldest first. @returns how many */
  archiveSubmissions(
    query: { readonly confirmedForMs: number; readonly limit: number },
    options?: AbortOptions,
  ): Promise<number>;
  /**
   * Takes votes that history recorded longer ago than this out of it, oldest first; "archive" moves them into a table of their own.
   * @returns how many
   */
  retireVotes(
    query: {
      readonly recordedForMs: number;
      readonly limit: number;
      readonly to: "delete" | "archive";
    },
    options?: AbortOptions,
  ): Promise<number>;
  /** How many settled ids are not purged from the tally. Of many it is an estimate. */
  unpurgedCount?(
    options?: AbortOptions,
  ): Promise<{ readonly count: number; readonly isExact: boolean }>;
  submissionCounts(
    options?: AbortOptions,
  ): Promise<{ readonly active: number; readonly archived: number }>;
}

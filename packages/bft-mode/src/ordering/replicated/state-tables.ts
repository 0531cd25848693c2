import type { FramePart, TxId, TxSnapshot } from "@quorate/core";
import type { LedgerAppend, LedgerStore } from "@quorate/core/ports";
import type { Clock } from "./clocks.ts";
import type { Head, Tx, Violation } from "./state.ts";

/**
 * The storage interface of the replicated state. It exposes no node-local data. A read sees all
 * earlier writes, which stay in one transaction until the node commits it.
 */
export interface StateTables {
  readonly db: { begin(): void };
  readonly parts: { put(height: number, parts: readonly FramePart[]): void };
  readonly snapshots: { markChanged(txId: TxId): void };
  readonly ledger: LedgerStore;
  /**
   * The state that belongs to no single id, such as the height and charters. Null before the first
   * `putHead`.
   */
  head(): Head | null;
  putHead(head: Head): void;
  /** Reads an id's state. An id that was never seen is returned without a status. */
  tx(txId: TxId): Tx;
  withoutVotes(txId: TxId): Tx | undefined;
  /**
   * Stores an id under rules version 1.
   * @param before the votes that are already stored
   */
  putTx(tx: Tx, before: TxSnapshot["votes"]): void;
  /**
   * Stores an id under rules version 2.
   * @param row the id as `encodeRow` encodes it
   */
  putRow(tx: Tx, row: string): void;
  violationsOf(txId: TxId): Violation[];
  putViolation(violation: Violation): void;
  /**
   * The ids whose running timer started at a height above `after` and up to `through`, oldest
   * first.
   */
  running(clock: Clock, after: number, through: number, limit: number): TxId[];
  /** The ids with too few votes to start a deadline, oldest first. */
  loneIds(): TxId[];
  appendLedger(append: LedgerAppend): void;
}

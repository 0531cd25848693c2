import type { FramePart, TxId, TxSnapshot } from "@quorate/core";
import type { LedgerAppend, LedgerStore } from "@quorate/ports";
import type { Clock } from "./payload.ts";
import type { Head, Tx, Violation } from "./state.ts";

/**
 * Where the replicated state is kept. It offers nothing that only one node knows. A read sees all
 * earlier writes, which stay in one transaction until the node commits it.
 */
export interface StateTables {
  readonly db: { begin(): void };
  readonly parts: { put(height: number, parts: readonly FramePart[]): void };
  readonly snapshots: { markChanged(txId: TxId): void };
  readonly ledger: LedgerStore;
  /** Null before the first `putHead`. */
  head(): Head | null;
  putHead(head: Head): void;
  /** An id that was never seen has no status. */
  tx(txId: TxId): Tx;
  withoutVotes(txId: TxId): Tx | undefined;
  /** Under version 1 of the rules. @param before the votes that are stored already */
  putTx(tx: Tx, before: TxSnapshot["votes"]): void;
  /** Under version 2. @param row the id as `encodeRow` writes it */
  putRow(tx: Tx, row: string): void;
  violationsOf(txId: TxId): Violation[];
  putViolation(violation: Violation): void;
  /** The ids whose clock began after one height and not after another, oldest first. */
  running(clock: Clock, after: number, through: number, limit: number): TxId[];
  appendLedger(append: LedgerAppend): void;
}

import type { TxId, TxStatus } from "@quorate/core";
import type { Clock } from "../replicated/clocks.ts";
import type { Tx } from "../replicated/state.ts";
import type { Database, HeldWrites } from "./database.ts";

export const REPLACE_TX = "REPLACE INTO tx VALUES (?, ?, ?, ?, ?, ?)";

interface HeldRow {
  readonly status: TxStatus | null;
  readonly clocks: Tx["clocks"];
  readonly text: string;
}

/**
 * Maximum buffered rows: about 2 MB, and 100 ms of writing. A log at 1,000 ids a second changes fewer
 * ids between two commits.
 */
const HELD_MAX = 4_000;

/**
 * Buffers rows of the table `tx` in memory until the commit. Several consecutive blocks usually
 * change the same id, and only its last version is written to SQLite.
 */
export class HeldRows implements HeldWrites {
  readonly #db: Database;
  readonly #rows = new Map<TxId, HeldRow>();

  constructor(db: Database) {
    this.#db = db;
  }

  get size(): number {
    return this.#rows.size;
  }

  has(txId: TxId): boolean {
    return this.#rows.has(txId);
  }

  get(txId: TxId): HeldRow | undefined {
    return this.#rows.get(txId);
  }

  put({ snapshot: { txId, status }, clocks }: Tx, text: string): void {
    this.#rows.set(txId, { status, clocks, text });
    if (this.#rows.size >= HELD_MAX) this.write();
    else this.#db.hold(this);
  }

  write(): void {
    this.#write([...this.#rows]);
  }

  /** Writes the rows whose timer started at a height above `after` and up to `through`. */
  writeRunning(clock: Clock, after: number, through: number): void {
    const running: [TxId, HeldRow][] = [];
    this.#rows.forEach((row, txId) => {
      const began = row.clocks[clock];
      if (began !== null && began > after && began <= through) running.push([txId, row]);
    });
    this.#write(running);
  }

  forget(): void {
    this.#rows.clear();
  }

  /** Removes each row from the buffer only after writing it, so that a failure loses none. */
  #write(rows: readonly (readonly [TxId, HeldRow])[]): void {
    if (rows.length === 0) return;
    // Only ids that were stored under rules version 1 have rows in the table `vote`.
    const hasVoteRows = this.#db.column("SELECT 1 FROM vote LIMIT 1").length > 0;
    for (const [txId, { status, clocks, text }] of rows) {
      this.#db.run(REPLACE_TX, txId, status, clocks.settle, clocks.deadline, clocks.day, text);
      if (hasVoteRows) this.#db.run("DELETE FROM vote WHERE tx = ?", txId);
      this.#rows.delete(txId);
    }
  }
}

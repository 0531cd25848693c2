import type { DatabaseSync } from "node:sqlite";
import { FIRST_ATTEMPT } from "@quorate/chain-evm";
import type { Hex } from "@quorate/ports";
import { atomically, openSqlite, SqliteFileError, type SqliteFormat } from "@quorate/sqlite";
import { ObserverError } from "./errors.ts";

const FORMAT: SqliteFormat = {
  name: "the observer's state",
  migrations: [
    `CREATE TABLE binding (name TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT;
     CREATE TABLE cursor (
       block INTEGER NOT NULL, hash TEXT, time_ms INTEGER,
       rechecked INTEGER NOT NULL, reorged INTEGER NOT NULL
     ) STRICT;
     CREATE TABLE event (
       key TEXT PRIMARY KEY, hash TEXT NOT NULL, block INTEGER NOT NULL,
       transaction_hash TEXT NOT NULL, seen_ms INTEGER NOT NULL,
       attempt INTEGER NOT NULL, open INTEGER NOT NULL
     ) STRICT;
     CREATE INDEX open_event ON event (block) WHERE open = 1;`,
  ],
  remedies: {
    damaged:
      "move it and its -wal file aside. The observer then reads again from source.startBlock",
  },
};

/** Gives an error of SQLite the file's name and the remedy. A damaged page shows only when it is read. */
export function explainStateError(path: string, error: unknown): unknown {
  return error instanceof Error && "errcode" in error
    ? new SqliteFileError(path, FORMAT, error)
    : error;
}

/** A final log, as the trustees vote on it. */
export interface SourceEvent {
  readonly key: Hex;
  readonly hash: Hex;
  readonly block: number;
  readonly transactionHash: Hex;
}

export interface OpenEvent extends SourceEvent {
  readonly seenMs: number;
  readonly attempt: number;
}

export interface Cursor {
  /** The last block whose events are stored. Its hash and time are null until one has been read. */
  readonly block: number;
  readonly hash: Hex | null;
  readonly timeMs: number | null;
  /** The last block that was read a second time. */
  readonly rechecked: number;
  /** The source has replaced that block, although it counted as final. */
  readonly isReorged: boolean;
}

/**
 * The cursor and the events, in one SQLite file. Commits are atomic and not synced: an older state
 * only repeats work, because the node's journal allows one value for each id.
 */
export class ObserverState {
  readonly #path: string;
  readonly #database: DatabaseSync;

  /** @param startBlock the first block to read, if the file is new */
  constructor(path: string, startBlock: number) {
    this.#path = path;
    this.#database = openSqlite(path, FORMAT, "exclusive");
    this.#database
      .prepare(
        "INSERT INTO cursor SELECT ?, NULL, NULL, ?, 0 WHERE NOT EXISTS (SELECT 1 FROM cursor)",
      )
      .run(startBlock - 1, startBlock - 1);
  }

  /** Ties the file to what its events depend on. @throws ObserverError if it was made for something else */
  bind(facts: Readonly<Record<string, string | number>>): void {
    const select = this.#database.prepare("SELECT value FROM binding WHERE name = ?");
    const insert = this.#database.prepare("INSERT OR REPLACE INTO binding VALUES (?, ?)");
    // A mistake in the configuration may be corrected until the first block has been read.
    const hasEvents = this.#database.prepare("SELECT 1 FROM event LIMIT 1").get() !== undefined;
    const isUsed = hasEvents || this.cursor().hash !== null;
    for (const [name, value] of Object.entries(facts)) {
      const stored = select.get(name)?.["value"];
      if (stored === String(value)) continue;
      if (stored !== undefined && isUsed)
        throw new ObserverError(
          `${this.#path} was made for ${name} ${String(stored)}, not ${value}. Correct the configuration, or name a new stateFile`,
        );
      insert.run(name, String(value));
    }
  }

  cursor(): Cursor {
    const { reorged, ...rest } = this.#database
      .prepare("SELECT block, hash, time_ms AS timeMs, rechecked, reorged FROM cursor")
      .get() as Omit<Cursor, "isReorged"> & { reorged: number };
    return { ...rest, isReorged: reorged === 1 };
  }

  /** The stored hash of an event, open or closed. */
  hashOf(key: Hex): string | null {
    const row = this.#database.prepare("SELECT hash FROM event WHERE key = ?").get(key);
    return row === undefined ? null : String(row["hash"]);
  }

  /** Moves the cursor and stores new events, atomically. */
  advance(cursor: Cursor, events: readonly SourceEvent[], seenMs: number): readonly OpenEvent[] {
    const insert = this.#database.prepare("INSERT INTO event VALUES (?, ?, ?, ?, ?, ?, 1)");
    return atomically(this.#database, () => {
      this.setCursor(cursor);
      return events.map(({ key, hash, block, transactionHash }) => {
        insert.run(key, hash, block, transactionHash, seenMs, FIRST_ATTEMPT);
        return { key, hash, block, transactionHash, seenMs, attempt: FIRST_ATTEMPT };
      });
    });
  }

  setCursor({ block, hash, timeMs, rechecked, isReorged }: Cursor): void {
    this.#database
      .prepare("UPDATE cursor SET block = ?, hash = ?, time_ms = ?, rechecked = ?, reorged = ?")
      .run(block, hash, timeMs, rechecked, Number(isReorged));
  }

  /** Makes this the next block to read, and forgets the events from it on. */
  restartAt(next: number): void {
    const before = this.cursor();
    const block = next - 1;
    const rechecked = block > before.block ? block : Math.min(before.rechecked, block);
    atomically(this.#database, () => {
      this.#database.prepare("DELETE FROM event WHERE block >= ?").run(next);
      this.setCursor({ block, hash: null, timeMs: null, rechecked, isReorged: false });
    });
  }

  /** In the order of the chain. */
  openEvents(): readonly OpenEvent[] {
    const rows: unknown = this.#database
      .prepare(
        `SELECT key, hash, block, transaction_hash AS transactionHash, seen_ms AS seenMs, attempt
         FROM event WHERE open = 1 ORDER BY block, rowid`,
      )
      .all();
    return rows as OpenEvent[];
  }

  setAttempt(key: Hex, attempt: number): void {
    this.#database.prepare("UPDATE event SET attempt = ? WHERE key = ?").run(attempt, key);
  }

  closeEvent(key: Hex): void {
    this.#database.prepare("UPDATE event SET open = 0 WHERE key = ?").run(key);
  }

  close(): void {
    this.#database.close();
  }
}

import type { DatabaseSync } from "node:sqlite";
import {
  atomically,
  openSqlite,
  SqliteFileError,
  type SqliteFormat,
} from "@quorate/platform/sqlite";
import { LEAD_QUEUE_INDEX, SCAN_TABLES } from "../../deposits/source/scan-state.ts";

/**
 * The format of both of a watch's files. Only the file for the guard's chain has payments, holds,
 * pauses and announcements.
 */
const FORMAT: SqliteFormat = {
  name: "the watch's state",
  migrations: [
    `CREATE TABLE subject (description TEXT NOT NULL) STRICT;
     CREATE TABLE mark (block INTEGER PRIMARY KEY, hash TEXT NOT NULL, time_ms INTEGER NOT NULL) STRICT;
     CREATE TABLE found (
       transaction_hash TEXT PRIMARY KEY, block INTEGER NOT NULL, log_hashes TEXT NOT NULL
     ) STRICT, WITHOUT ROWID;
     CREATE INDEX found_in_block ON found (block);
     CREATE TABLE claim (
       log_hash TEXT PRIMARY KEY, key TEXT NOT NULL, transaction_hash TEXT NOT NULL,
       ordinal INTEGER NOT NULL, block INTEGER NOT NULL, queue TEXT NOT NULL,
       judgement TEXT NOT NULL, why TEXT, since_ms INTEGER NOT NULL,
       looks INTEGER NOT NULL, due_ms REAL NOT NULL
     ) STRICT;
     CREATE INDEX due_claim ON claim (queue, due_ms);
     CREATE INDEX judged_claim ON claim (judgement, since_ms);`,
  ],
  additions: [
    SCAN_TABLES,
    `CREATE TABLE asking (
       log_hash TEXT PRIMARY KEY, seen_ms INTEGER NOT NULL, in_vain_ms REAL NOT NULL, counted_ms REAL
     ) STRICT, WITHOUT ROWID;
     CREATE INDEX oldest_claim ON claim (queue, judgement, since_ms);
     CREATE TABLE pause (transaction_hash TEXT PRIMARY KEY, account TEXT) STRICT;
     CREATE TABLE announcement (
       call_hash TEXT PRIMARY KEY, call TEXT NOT NULL, ready_ms INTEGER,
       open_ms INTEGER NOT NULL, read_ms INTEGER NOT NULL
     ) STRICT;`,
    `CREATE TABLE hold (
       log_hash TEXT PRIMARY KEY, key TEXT NOT NULL, transaction_hash TEXT NOT NULL,
       ordinal INTEGER NOT NULL, block INTEGER NOT NULL, asset TEXT NOT NULL, amount TEXT NOT NULL,
       stage TEXT NOT NULL DEFAULT 'new', checks INTEGER NOT NULL DEFAULT 0,
       revision INTEGER NOT NULL DEFAULT 0, due_ms REAL NOT NULL DEFAULT 0, why TEXT,
       approvers TEXT, late_ms REAL, closed_block INTEGER, closed_hash TEXT
     ) STRICT;
     CREATE INDEX due_hold ON hold (stage, due_ms);`,
    LEAD_QUEUE_INDEX,
  ],
  remedies: {
    locked: "another observer uses it. Stop that one first",
    damaged: "move it and its -wal file aside. The watch then reads that chain again",
  },
};

/** `observer.db` gives `observer.watch-source.db` and `observer.watch-guard.db`. */
export const watchFileOf = (stateFile: string, chain: "source" | "guard"): string =>
  `${stateFile.replace(/\.db$/, "")}.watch-${chain}.db`;

/**
 * Opens one of the watch's files. Everything in it can be read from a chain again, so it is emptied
 * if it was made for another `subject`. Commits are atomic but not synced, since an older state
 * only repeats work.
 * @param equivalent another subject whose file is also kept
 */
export function openWatchFile(
  path: string,
  subject: object,
  equivalent: object = subject,
): DatabaseSync {
  const database = openSqlite(path, FORMAT, "exclusive");
  const description = JSON.stringify(subject);
  try {
    const known = database.prepare("SELECT 1 FROM subject WHERE description IN (?, ?)");
    if (known.get(description, JSON.stringify(equivalent))) return database;
    atomically(database, () => {
      const tables = database
        .prepare("SELECT name FROM sqlite_schema WHERE type = 'table' AND name <> 'schema_version'")
        .all();
      for (const { name } of tables) database.exec(`DELETE FROM ${String(name)}`);
      database.prepare("INSERT INTO subject VALUES (?)").run(description);
    });
    return database;
  } catch (error) {
    database.close();
    throw explainWatchError(path, error);
  }
}

/** Adds the file's name and a remedy to an SQLite error. */
export function explainWatchError(path: string, error: unknown): unknown {
  return error instanceof Error && "errcode" in error
    ? new SqliteFileError(path, FORMAT, error)
    : error;
}

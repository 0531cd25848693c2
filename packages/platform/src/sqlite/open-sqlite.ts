import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { NewerFormatError } from "@quorate/core";
import { corruption, type SqliteAdvice, SqliteFileError } from "./file-error.ts";
import { ensureFile, ownerOfNewFiles } from "../files/owners.ts";

/** Describes one kind of SQLite file: its name, its migrations and the advice for its errors. */
export interface SqliteFormat extends SqliteAdvice {
  /**
   * SQL scripts, where the n-th migrates the file to version n. Only ever append to this list.
   * Release 0.1.0 stored no version in its files, so the first script for those must use IF NOT
   * EXISTS.
   */
  readonly migrations: readonly string[];
  /**
   * Backward-compatible SQL scripts: an older release can still open the file after them. Each runs
   * once, after all migrations, so a migration must not use the tables that they create. Only ever
   * append to this list. The number applied is stored in `user_version`, which release 0.1.0
   * overwrites, so a file that 0.1.0 opens can have no additions.
   */
  readonly additions?: readonly string[];
  /** Runs at every opening, before any write, and throws to refuse the file. */
  readonly admit?: (database: DatabaseSync, path: string) => void;
  /**
   * For `verifySqlite`: checks the rows, which SQLite does not protect, and throws a `corruption`.
   * The file may be of any earlier version.
   */
  readonly verifyRows?: (database: DatabaseSync) => void;
}

/**
 * - `exclusive`: creates and migrates the file, and keeps every other process out.
 * - `owner`: creates and migrates the file. Guests may open it meanwhile.
 * - `guest`: never migrates, because the owner may be an older release that still runs.
 */
export type SqliteAccess = "exclusive" | "owner" | "guest";

/** How long an `owner` or a `guest` waits for another process's transaction on the same file. */
const BUSY_TIMEOUT_MS = 5_000;

/**
 * Opens an SQLite file with a write-ahead log, and migrates it to the format's newest version.
 * The caller's commits are atomic, and durable only after it has synced that log.
 * @throws NewerFormatError before any write, when a newer release has migrated the file
 * @throws SqliteFileError
 */
export function openSqlite(path: string, format: SqliteFormat, access: SqliteAccess): DatabaseSync {
  const isFile = path !== "" && path !== ":memory:";
  let database: DatabaseSync | undefined;
  try {
    // SQLite gives the -wal and -shm files the owner of the database.
    if (isFile && !existsSync(path) && ownerOfNewFiles(dirname(path)) !== null)
      ensureFile(path, 0o644);
    database = new DatabaseSync(path, { timeout: access === "exclusive" ? 0 : BUSY_TIMEOUT_MS });
    if (access === "exclusive") database.exec("PRAGMA locking_mode = EXCLUSIVE");
    const version = readVersion(database);
    const newest = format.migrations.length;
    if (version > newest) throw new NewerFormatError(`${format.name} ${path}`, version, newest);
    format.admit?.(database, path);
    if (access !== "guest") migrate(database, format);
    return database;
  } catch (cause) {
    // Closing the database rolls back a failed migration.
    database?.close();
    throw cause instanceof NewerFormatError ? cause : new SqliteFileError(path, format, cause);
  }
}

/**
 * Checks the integrity of every page of a file, without migrating it. Merely opening a file reads
 * only its first pages.
 * @throws NewerFormatError, SqliteFileError
 */
export function verifySqlite(path: string, format: SqliteFormat): void {
  using database = openSqlite(path, format, "guest");
  try {
    const verdict = database.prepare("PRAGMA quick_check(1)").get()?.["quick_check"];
    if (verdict !== "ok") throw corruption("a page is damaged");
    format.verifyRows?.(database);
  } catch (cause) {
    throw new SqliteFileError(path, format, cause);
  }
}

/**
 * Reads the schema version, which is 0 if none is stored. It is kept in a table, because release
 * 0.1.0 overwrites `user_version`.
 */
function readVersion(database: DatabaseSync): number {
  const table = database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'schema_version'").get();
  if (table === undefined) return 0;
  const row = database.prepare("SELECT max(version) AS version FROM schema_version").get();
  return Number(row?.["version"] ?? 0);
}

/**
 * Runs all scripts and writes the version in one synced transaction, so a crash leaves the old
 * version intact. The version is rewritten at every start, because that sync also makes a new
 * write-ahead log's directory entry durable.
 */
function migrate(database: DatabaseSync, { migrations, additions = [] }: SqliteFormat): void {
  database.exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; BEGIN IMMEDIATE");
  for (const script of migrations.slice(readVersion(database))) database.exec(script);
  const applied = Number(database.prepare("PRAGMA user_version").get()?.["user_version"]);
  for (const script of additions.slice(applied)) database.exec(script);
  if (additions.length > applied) database.exec(`PRAGMA user_version = ${additions.length}`);
  database.exec(`
    CREATE TABLE IF NOT EXISTS schema_version (version INTEGER NOT NULL);
    DELETE FROM schema_version;
    INSERT INTO schema_version VALUES (${migrations.length});
    COMMIT;
    PRAGMA synchronous = NORMAL`);
}

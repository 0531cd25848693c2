import { dirname } from "node:path";
import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import { deserialize, serialize } from "node:v8";
import { NewerFormatError } from "@quorate/core";
import {
  corruption,
  openSqlite,
  SqliteFileError,
  type SqliteFormat,
} from "@quorate/platform/sqlite";
import { makeDirectory } from "@quorate/platform/files";

/** Writes of the open transaction that are buffered in memory. */
export interface HeldWrites {
  /** Flushes the buffered writes to SQLite. */
  write(): void;
  /** Discards the buffered writes when the transaction is rolled back. */
  forget(): void;
}

/** One SQLite file. A commit is atomic, and durable only after a sync of the write-ahead log. */
export class Database {
  readonly #db: DatabaseSync;
  readonly #file: string;
  readonly #format: SqliteFormat;
  readonly #statements = new Map<string, StatementSync>();
  readonly #held = new Set<HeldWrites>();
  #isBegun = false;

  /**
   * Opens the file.
   * @param isOwner true for the node itself, and false for a CLI command that opens a node's file
   */
  constructor(file: string, format: SqliteFormat, isOwner: boolean) {
    if (isOwner) makeDirectory(dirname(file), 0o700);
    this.#file = file;
    this.#format = format;
    this.#db = openSqlite(file, format, isOwner ? "owner" : "guest");
  }

  #prepared(sql: string): StatementSync {
    const known = this.#statements.get(sql);
    if (known !== undefined) return known;
    const statement = this.#db.prepare(sql);
    statement.setReturnArrays(true);
    this.#statements.set(sql, statement);
    return statement;
  }

  run(sql: string, ...values: SQLInputValue[]): void {
    this.#checkTransaction();
    try {
      this.#prepared(sql).run(...values);
    } catch (cause) {
      throw this.#named(cause);
    }
  }

  /** Each row as a list of its columns. Blobs are not decoded. */
  rows<Row extends readonly unknown[]>(sql: string, ...values: SQLInputValue[]): Row[] {
    try {
      const rows: unknown[] = this.#prepared(sql).all(...values);
      return rows as Row[];
    } catch (cause) {
      throw this.#named(cause);
    }
  }

  /**
   * The first column of each row. Blobs are decoded with `unpack`.
   * @throws NewerV8Error
   */
  column<T>(sql: string, ...values: SQLInputValue[]): T[] {
    return this.decodedColumn(unpack<T>, sql, ...values);
  }

  /** Like `column`, with a custom decoder for blobs. */
  decodedColumn<T>(decode: (blob: Uint8Array) => T, sql: string, ...values: SQLInputValue[]): T[] {
    const rows = this.rows<[unknown]>(sql, ...values);
    try {
      return rows.map(([value]) =>
        value instanceof Uint8Array ? decoded(value, decode) : (value as T),
      );
    } catch (cause) {
      throw this.#named(cause);
    }
  }

  /** Builds an error for a damaged file, with the file's name and the remedy. */
  damage(what: string, cause?: unknown): SqliteFileError {
    return new SqliteFileError(this.#file, this.#format, corruption(what, cause));
  }

  /**
   * Adds the file's name and the remedy to an error that indicates damage, or a full or failing
   * disk. Other errors are returned unchanged.
   */
  #named(cause: unknown): unknown {
    const error = new SqliteFileError(this.#file, this.#format, cause);
    return error.code === "other" || error.code === "locked" ? cause : error;
  }

  begin(): void {
    this.#checkTransaction();
    if (!this.#isBegun) this.#db.exec("BEGIN");
    this.#isBegun = true;
  }

  /** Defers these writes until the commit. Outside a transaction they are written at once. */
  hold(writes: HeldWrites): void {
    if (this.#isBegun) this.#held.add(writes);
    else writes.write();
  }

  /** Flushes the buffered writes. Call it before a query that must see them. */
  writeHeld(): void {
    for (const writes of this.#held) writes.write();
    this.#held.clear();
  }

  commit(): void {
    this.#checkTransaction();
    this.writeHeld();
    if (this.#isBegun) this.run("COMMIT");
    this.#isBegun = false;
  }

  rollback(): void {
    for (const writes of this.#held) writes.forget();
    this.#held.clear();
    if (this.#db.isTransaction) this.#db.exec("ROLLBACK");
    this.#isBegun = false;
  }

  /**
   * Throws if SQLite has rolled back the open transaction, as it does after errors such as a full
   * disk. If only a reader saw that error, the next commit would store a state without the earlier
   * writes.
   */
  #checkTransaction(): void {
    if (this.#isBegun && !this.#db.isTransaction)
      throw new Error(
        `a write to ${this.#file} has failed: free space if its disk is full, and restart the node`,
      );
  }

  /**
   * Runs a write that syncs the write-ahead log, which also makes all earlier commits durable. Do
   * not call it inside a transaction.
   */
  durably(write: () => void): void {
    this.#db.exec("PRAGMA synchronous = FULL");
    write();
    this.#db.exec("PRAGMA synchronous = NORMAL");
  }

  close(): void {
    this.#db.close();
  }
}

/**
 * Serializes a value in V8's format, which preserves bigints, maps and bytes, and which later
 * versions of Node can read.
 */
export const pack: (value: unknown) => Uint8Array = serialize;

/** V8's serialization format begins with this byte, followed by the format's version. */
const V8_TAG = 0xff;
const V8_VERSION = serialize(null).readUInt8(1);

/**
 * Thrown for a row that a newer Node version wrote. The file is intact, so it must not be replaced.
 */
class NewerV8Error extends Error {
  override readonly name = "NewerV8Error";

  constructor(version: number) {
    super(
      `the log's files have a row in version ${version} of V8's format, and Node ${process.version} reads up to version ${V8_VERSION}: keep the files, and run a Node as new as the one that wrote them`,
    );
  }
}

/** @throws NewerV8Error */
export function unpack<T>(bytes: Uint8Array): T {
  const [tag, version = 0] = bytes;
  if (tag === V8_TAG && version > V8_VERSION) throw new NewerV8Error(version);
  return deserialize(bytes);
}

function decoded<T>(blob: Uint8Array, decode: (blob: Uint8Array) => T): T {
  try {
    return decode(blob);
  } catch (cause) {
    if (cause instanceof NewerV8Error || cause instanceof NewerFormatError) throw cause;
    throw corruption("a row is damaged", cause);
  }
}

import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import { deserialize, serialize } from "node:v8";
import { NewerFormatError } from "@quorate/core";
import { openSqlite, SqliteFileError, type SqliteFormat } from "@quorate/sqlite";

/** SQLite's result code for a damaged file. */
const CORRUPT = 11;

/** One SQLite file. A commit is atomic, and durable only after a sync of the write-ahead log. */
export class Database {
  readonly #db: DatabaseSync;
  readonly #file: string;
  readonly #format: SqliteFormat;
  readonly #statements = new Map<string, StatementSync>();

  /** @param isOwner false opens the file of a node, for a command beside it */
  constructor(file: string, format: SqliteFormat, isOwner: boolean) {
    if (isOwner) mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    this.#file = file;
    this.#format = format;
    this.#db = openSqlite(file, format, isOwner ? "owner" : "guest");
  }

  #prepared(sql: string): StatementSync {
    const statement = this.#statements.get(sql) ?? this.#db.prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }

  run(sql: string, ...values: SQLInputValue[]): void {
    try {
      this.#prepared(sql).run(...values);
    } catch (cause) {
      throw this.#named(cause);
    }
  }

  /**
   * The first column of each row, as this process wrote it. Blobs are what `pack` has made.
   * @throws NewerV8Error
   */
  column<T>(sql: string, ...values: SQLInputValue[]): T[] {
    return this.decodedColumn(unpack<T>, sql, ...values);
  }

  /** The same for blobs of another encoding. */
  decodedColumn<T>(decode: (blob: Uint8Array) => T, sql: string, ...values: SQLInputValue[]): T[] {
    try {
      const firsts = this.#prepared(sql)
        .all(...values)
        .map((row) => Object.values(row)[0]);
      return firsts.map((value) =>
        value instanceof Uint8Array ? decoded(value, decode) : (value as T),
      );
    } catch (cause) {
      throw this.#named(cause);
    }
  }

  /** An error that names this file and the remedy. */
  damage(what: string, cause?: unknown): SqliteFileError {
    return new SqliteFileError(this.#file, this.#format, corrupt(what, cause));
  }

  /** Damage gets the file's name and the remedy. */
  #named(cause: unknown): unknown {
    const error = new SqliteFileError(this.#file, this.#format, cause);
    return error.code === "damaged" ? error : cause;
  }

  begin(): void {
    if (!this.#db.isTransaction) this.#db.exec("BEGIN");
  }

  commit(): void {
    if (this.#db.isTransaction) this.#db.exec("COMMIT");
  }

  rollback(): void {
    if (this.#db.isTransaction) this.#db.exec("ROLLBACK");
  }

  /** Syncs the write-ahead log with this write, and so all commits before it. Not within a transaction. */
  durably(write: () => void): void {
    this.#db.exec("PRAGMA synchronous = FULL");
    write();
    this.#db.exec("PRAGMA synchronous = NORMAL");
  }

  close(): void {
    this.#db.close();
  }
}

/** V8's format keeps bigints, maps and bytes, and later versions of Node read it. */
export const pack: (value: unknown) => Uint8Array = serialize;

/** V8 begins with this byte, and the version of its format. */
const V8_TAG = 0xff;
const V8_VERSION = serialize(null).readUInt8(1);

/** A newer Node has written the row. The file is whole, so it must not be replaced. */
export class NewerV8Error extends Error {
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
    throw corrupt("a row is damaged", cause);
  }
}

function corrupt(what: string, cause: unknown): Error {
  return Object.assign(new Error(what, { cause }), { errcode: CORRUPT });
}

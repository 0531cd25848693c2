import {
  closeSync,
  existsSync,
  fdatasync,
  fdatasyncSync,
  mkdirSync,
  openSync,
  rmSync,
} from "node:fs";
import { dirname, join } from "node:path";
import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import { promisify } from "node:util";
import { deserialize, serialize } from "node:v8";
import { type Certified, emptyJournal, FINALS_MAX, type Journal } from "@quorate/consensus";
import { openSqlite, type SqliteFormat } from "@quorate/sqlite";

/** One SQLite file. A commit is atomic, and durable only after a sync of the write-ahead log. */
export class Database {
  readonly #db: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  /** @param isOwner false opens the file of a node, for a command beside it */
  constructor(file: string, format: SqliteFormat, isOwner: boolean) {
    if (isOwner) mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    this.#db = openSqlite(file, format, isOwner ? "owner" : "guest");
  }

  #prepared(sql: string): StatementSync {
    const statement = this.#statements.get(sql) ?? this.#db.prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }

  run(sql: string, ...values: SQLInputValue[]): void {
    this.#prepared(sql).run(...values);
  }

  /** The first column of each row, as this process wrote it. Blobs are what `pack` has made. */
  column<T>(sql: string, ...values: SQLInputValue[]): T[] {
    const firsts = this.#prepared(sql)
      .all(...values)
      .map((row) => Object.values(row)[0]);
    return firsts.map((value) => (value instanceof Uint8Array ? deserialize(value) : value));
  }

  begin(): void {
    if (!this.#db.isTransaction) this.#db.exec("BEGIN");
  }

  commit(): void {
    if (this.#db.isTransaction) this.#db.exec("COMMIT");
  }

  close(): void {
    this.#db.close();
  }
}

/** V8's format keeps bigints, maps and bytes, and later versions of Node read it. */
export const pack: (value: unknown) => Uint8Array = serialize;

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS block (height INTEGER PRIMARY KEY, json TEXT NOT NULL);
  CREATE TABLE IF NOT EXISTS note (kind TEXT, source TEXT, value BLOB, PRIMARY KEY (kind, source))`;

const FORMAT: SqliteFormat = {
  name: "the block log",
  migrations: [SCHEMA],
  remedies: {
    damaged:
      "move its whole folder aside, and keep the journals: the node then fetches the blocks from the other trustees and rejoins",
  },
};

/** One answer, unless its first block is longer. Both fit a stream's window. */
const SERVED_CHARS_MAX = 500_000;

/**
 * Final blocks, the journal, and what peers have told. They share one write-ahead log. So a
 * block needs no sync of its own: it is durable before any journal of a later height.
 */
export class BlockStore {
  readonly #db: Database;
  readonly #wal: number;
  readonly #marker: string;

  constructor(directory: string, isOwner = true) {
    this.#db = new Database(join(directory, "log.db"), FORMAT, isOwner);
    this.#marker = join(directory, "new");
    this.#wal = isOwner ? openSync(join(directory, "log.db-wal"), "r+") : -1;
  }

  /** A new trustee's folder has the file `new`, until its empty journal is on disk. Without either, it must rejoin. */
  loadJournal(): Journal | null {
    const isNew = existsSync(this.#marker) && !this.notes("journal")[0];
    if (isNew) this.note("journal", "", emptyJournal(0));
    this.sync();
    rmSync(this.#marker, { force: true });
    return this.notes<Journal | null>("journal")[0] ?? null;
  }

  /** Resolves when it is durable. */
  persist(journal: Journal | null): Promise<void> {
    this.note("journal", "", journal);
    return promisify(fdatasync)(this.#wal);
  }

  sync(): void {
    fdatasyncSync(this.#wal);
  }

  append(final: Certified): void {
    this.#db.run("INSERT INTO block VALUES (?, ?)", final.block.height, JSON.stringify(final));
  }

  /** Final blocks from a height on, each as JSON: as many as one answer holds. */
  from(height: number): string[] {
    const found: string[] = [];
    for (let chars = 0; found.length < FINALS_MAX; ) {
      const at = height + found.length;
      const [json] = this.#db.column<string>("SELECT json FROM block WHERE height = ?", at);
      if (json === undefined || (chars > 0 && chars + json.length > SERVED_CHARS_MAX)) break;
      found.push(json);
      chars += json.length;
    }
    return found;
  }

  /** Replaces what a source has said of this kind. */
  note(kind: string, source: string, value: unknown): void {
    this.#db.run("REPLACE INTO note VALUES (?, ?, ?)", kind, source, pack(value));
  }

  /** @param source default: all */
  notes<T>(kind: string, source = "%"): T[] {
    return this.#db.column("SELECT value FROM note WHERE kind = ? AND source LIKE ?", kind, source);
  }

  close(): void {
    this.#db.close();
    if (this.#wal >= 0) closeSync(this.#wal);
  }
}

import { closeSync, existsSync, fdatasync, fdatasyncSync, openSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { SqliteFormat } from "@quorate/platform/sqlite";
import { type Certified, FINALS_MAX } from "../../consensus/messages.ts";
import { emptyJournal, type Journal } from "../../consensus/state.ts";
import { Database, pack } from "./database.ts";
import { decodeJournal, encodeJournal } from "./journal-codec.ts";
import type { BlockLog } from "./log-storage.ts";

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

/**
 * Maximum characters of blocks in one reply to a fetch, unless the first block alone is longer.
 * Either fits a stream's window.
 */
const SERVED_CHARS_MAX = 500_000;

/**
 * Stores final blocks, the consensus journal and notes in `log.db`. They share one write-ahead log,
 * so a block needs no sync of its own: it becomes durable before any journal of a later height.
 */
export class BlockStore implements BlockLog {
  readonly #db: Database;
  readonly #wal: number;
  readonly #marker: string;

  constructor(directory: string, isOwner = true) {
    this.#db = new Database(join(directory, "log.db"), FORMAT, isOwner);
    this.#marker = join(directory, "new");
    this.#wal = isOwner ? openSync(join(directory, "log.db-wal"), "r+") : -1;
  }

  /**
   * Loads the consensus journal. A new trustee's folder has a marker file `new`, which is replaced
   * by an empty journal. With neither a marker nor a journal, the node must rejoin.
   */
  loadJournal(): Journal | null {
    const isNew = existsSync(this.#marker) && this.#storedJournal() === null;
    if (isNew) this.note("journal", "", emptyJournal(0));
    this.sync();
    rmSync(this.#marker, { force: true });
    return this.#storedJournal();
  }

  #storedJournal(): Journal | null {
    const sql = "SELECT value FROM note WHERE kind = 'journal'";
    return this.#db.decodedColumn(decodeJournal, sql)[0] ?? null;
  }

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

  from(height: number): string[] {
    const found: string[] = [];
    for (let chars = 0; found.length < FINALS_MAX;) {
      const at = height + found.length;
      const [json] = this.#db.column<string>("SELECT json FROM block WHERE height = ?", at);
      if (json === undefined || (chars > 0 && chars + json.length > SERVED_CHARS_MAX)) break;
      found.push(json);
      chars += json.length;
    }
    return found;
  }

  oldest(): number | null {
    return this.#db.column<number | null>("SELECT min(height) FROM block")[0] ?? null;
  }

  prune(height: number): void {
    this.#db.run("DELETE FROM block WHERE height < ?", height);
  }

  note(kind: string, source: string, value: unknown): void {
    const bytes = kind === "journal" ? encodeJournal(value as Journal | null) : pack(value);
    this.#db.run("REPLACE INTO note VALUES (?, ?, ?)", kind, source, bytes);
  }

  notes<T>(kind: string, source = "%"): T[] {
    return this.#db.column("SELECT value FROM note WHERE kind = ? AND source LIKE ?", kind, source);
  }

  close(): void {
    this.#db.close();
    if (this.#wal >= 0) closeSync(this.#wal);
  }
}

import { DatabaseSync, type StatementSync } from "node:sqlite";
import type { TxId, Value } from "@quorate/core";
import type { Bytes } from "../rows/stream.ts";

export interface FileVote {
  readonly txId: TxId;
  readonly value: Value;
  /** The line on which the vote's row begins, starting at 1. */
  readonly line: number;
}

/** The memory that a table takes at most, in KiB. About 100,000 votes fit, and need no disk. */
const CACHE_KIB = 16_384;

const SCHEMA = `
  PRAGMA journal_mode = OFF;
  PRAGMA cache_size = -${CACHE_KIB};
  BEGIN;
  CREATE TABLE chunk (bytes BLOB);
  CREATE TABLE vote (line INTEGER PRIMARY KEY, id TEXT UNIQUE, hex TEXT);
  CREATE TABLE sorted (line INTEGER);`;
const VOTES = "SELECT line, id, hex FROM";

/**
 * A file's votes, in a temporary SQLite database. So a command casts exactly the votes that it has
 * validated, and its memory does not grow with the file. SQLite creates the file in TMPDIR once its
 * cache is full, and unlinks it at once, so not even a crash leaves it behind.
 */
export class VoteTable {
  readonly #database = new DatabaseSync("");
  readonly #statements = new Map<string, StatementSync>();
  #length = 0;

  constructor() {
    this.#database.exec(SCHEMA);
  }

  get length(): number {
    return this.#length;
  }

  /** Stores a whole stream, and then yields it again. The votes reuse the room of each chunk. */
  async *spool(bytes: Bytes): AsyncGenerator<Uint8Array> {
    let count = 0;
    for await (const chunk of bytes) {
      this.#prepared("INSERT INTO chunk VALUES (?)").run(chunk);
      count++;
    }
    const take = this.#prepared("DELETE FROM chunk WHERE rowid = ? RETURNING bytes");
    for (let number = 1; number <= count; number++) yield take.get(number)?.["bytes"] as Uint8Array;
  }

  /** @returns false if the table has a vote on that id already, which it keeps */
  add({ line, txId, value }: FileVote): boolean {
    const insert = this.#prepared("INSERT OR IGNORE INTO vote VALUES (?, ?, ?)");
    const isAdded = insert.run(line, txId, value.toString(16)).changes === 1;
    if (isAdded) this.#length++;
    return isAdded;
  }

  /** Call it once, after the last `add`. */
  sort(): void {
    this.#database.exec("INSERT INTO sorted SELECT line FROM vote ORDER BY id; COMMIT");
  }

  get(txId: string): FileVote | undefined {
    const row = this.#prepared(`${VOTES} vote WHERE id = ?`).get(txId);
    return row && voteOf(row);
  }

  /**
   * A range of the votes, sorted by id, so that all trustees cast them in the same order however their
   * files are sorted.
   */
  slice(from = 0, to = this.#length): readonly FileVote[] {
    const sql = `${VOTES} sorted JOIN vote USING (line) WHERE sorted.rowid > ? AND sorted.rowid <= ? ORDER BY sorted.rowid`;
    return this.#prepared(sql).iterate(from, to).map(voteOf).toArray();
  }

  inFileOrder(): IteratorObject<FileVote> {
    return this.#database.prepare(`${VOTES} vote ORDER BY line`).iterate().map(voteOf);
  }

  /** Frees the table before the process ends. */
  close(): void {
    this.#database.close();
  }

  #prepared(sql: string): StatementSync {
    return this.#statements.getOrInsertComputed(sql, () => this.#database.prepare(sql));
  }
}

function voteOf({ line, id, hex }: Record<string, unknown>): FileVote {
  return { txId: id as TxId, value: BigInt(`0x${String(hex)}`) as Value, line: Number(line) };
}

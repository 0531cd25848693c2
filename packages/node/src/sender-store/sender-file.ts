import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import { type Sender, StoreError } from "@quorate/ports";
import { openSqlite, type SqliteFormat } from "@quorate/sqlite";

/** A query must repeat this condition word for word to use the index of live slots. */
export const IS_LIVE = "state IN ('RESERVED', 'SIGNED', 'INCLUDED')";

// Values and fees may exceed 64 bits, so they are decimal text.
const SCHEMA = `
  CREATE TABLE account (
    id TEXT PRIMARY KEY,
    leader_epoch INTEGER NOT NULL,
    next_nonce INTEGER NOT NULL,
    frozen_reason TEXT,
    frozen_at_ms INTEGER
  ) STRICT;
  CREATE TABLE certificate (id TEXT PRIMARY KEY, json TEXT NOT NULL) STRICT;
  CREATE TABLE submission (
    seq INTEGER PRIMARY KEY,
    tx_id TEXT NOT NULL UNIQUE,
    key TEXT NOT NULL UNIQUE,
    chain_id INTEGER NOT NULL,
    value TEXT NOT NULL,
    epoch INTEGER NOT NULL,
    decision_revision INTEGER NOT NULL,
    queued_at_ms INTEGER NOT NULL,
    state TEXT NOT NULL DEFAULT 'QUEUED',
    certificate TEXT,
    account TEXT,
    nonce INTEGER,
    tx_hash TEXT,
    block_number INTEGER,
    tries INTEGER NOT NULL DEFAULT 0,
    finalized_at_ms INTEGER,
    reason TEXT
  ) STRICT;
  CREATE INDEX submission_by_state ON submission (state, seq);
  CREATE TABLE slot (
    account TEXT NOT NULL,
    nonce INTEGER NOT NULL,
    state TEXT NOT NULL,
    gas_limit INTEGER NOT NULL,
    certificate TEXT,
    tx_hash TEXT,
    block_number INTEGER,
    block_hash TEXT,
    PRIMARY KEY (account, nonce)
  ) STRICT;
  CREATE INDEX live_slot ON slot (account, nonce) WHERE ${IS_LIVE};
  CREATE TABLE attempt (
    seq INTEGER PRIMARY KEY,
    hash TEXT NOT NULL UNIQUE,
    account TEXT NOT NULL,
    nonce INTEGER NOT NULL,
    kind TEXT NOT NULL,
    max_fee_wei TEXT NOT NULL,
    tip_wei TEXT NOT NULL,
    created_at_ms INTEGER NOT NULL,
    sent_count INTEGER NOT NULL DEFAULT 0,
    raw BLOB NOT NULL
  ) STRICT;
  CREATE INDEX attempt_by_slot ON attempt (account, nonce)`;

const FORMAT: SqliteFormat = {
  name: "the sender's file",
  migrations: [SCHEMA],
  remedies: { damaged: "move it and its -wal file aside: the node then queues open results again" },
};

/** How the file names an account. */
export const accountIdOf = ({ chainId, address }: Sender): string => `${chainId}/${address}`;

export const refused = (message: string): StoreError =>
  new StoreError("REFUSED", message, { retryable: false });

/** `synced` survives a power cut. `unsynced` is for what the log or the chain can tell again. */
export type Durability = "synced" | "unsynced";

/** The sender's SQLite file. Its exclusive lock keeps a second process out. Integers are read as bigints. */
export class SenderFile {
  readonly #path: string;
  readonly #database: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();
  #lastTransaction: Promise<unknown> = Promise.resolve();

  /** @throws SqliteFileError, NewerFormatError */
  constructor(path: string) {
    this.#path = path;
    this.#database = openSqlite(path, FORMAT, "exclusive");
  }

  /** Transactions run one after another, so no reader sees signed bytes before they are on disk. */
  transaction<T>(
    durability: Durability,
    signal: AbortSignal | undefined,
    body: () => T | Promise<T>,
  ): Promise<T> {
    const result = this.#lastTransaction.then(async () => {
      signal?.throwIfAborted();
      try {
        this.#database.exec(`PRAGMA synchronous = ${durability === "synced" ? "FULL" : "NORMAL"}`);
        this.#database.exec("BEGIN");
        const value = await body();
        signal?.throwIfAborted();
        this.#database.exec("COMMIT");
        return value;
      } catch (error) {
        if (this.#database.isTransaction) this.#database.exec("ROLLBACK");
        if (!(error instanceof Error && "errcode" in error)) throw error;
        const message = `${FORMAT.name} ${this.#path} fails (${error.message}): check its disk`;
        throw new StoreError("UNAVAILABLE", message, { retryable: true, cause: error });
      }
    });
    this.#lastTransaction = result.catch(() => {});
    return result;
  }

  run(sql: string, ...values: SQLInputValue[]): void {
    this.#prepared(sql).run(...values);
  }

  /** The tables are strict, and only this store writes them, so the rows have the declared type. */
  all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    return this.#prepared(sql).all(...values) as Row[];
  }

  async close(): Promise<void> {
    await this.#lastTransaction;
    this.#database.close();
  }

  #prepared(sql: string): StatementSync {
    let statement = this.#statements.get(sql);
    if (statement === undefined) {
      statement = this.#database.prepare(sql);
      statement.setReadBigInts(true);
      this.#statements.set(sql, statement);
    }
    return statement;
  }
}

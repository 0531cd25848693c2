import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import { type Sender, StoreError } from "@quorate/core/ports";
import { SENDER_FILE } from "@quorate/platform/journals";
import { openSqlite, SqliteFileError } from "@quorate/platform/sqlite";

/** An account's id in the SQLite file. */
export const accountIdOf = ({ chainId, address }: Sender): string => `${chainId}/${address}`;

export const refused = (message: string): StoreError =>
  new StoreError("REFUSED", message, { retryable: false });

/**
 * A `synced` write survives a power cut. Use `unsynced` for data that can be recovered from the
 * consensus log or the chain.
 */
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
    this.#database = openSqlite(path, SENDER_FILE, "exclusive");
  }

  /**
   * Runs a database transaction. Transactions run one after another, so no reader sees a signed
   * chain transaction before it is on disk.
   */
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
        const { message } = new SqliteFileError(this.#path, SENDER_FILE, error);
        throw new StoreError("UNAVAILABLE", message, { retryable: true, cause: error });
      }
    });
    this.#lastTransaction = result.catch(() => {});
    return result;
  }

  /**
   * Runs an SQL statement.
   * @returns the number of changed rows
   */
  run(sql: string, ...values: SQLInputValue[]): number {
    return Number(this.#prepared(sql).run(...values).changes);
  }

  /**
   * Runs a query. The cast to `Row` is safe, because the tables are STRICT and only this store
   * writes them.
   */
  all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    return this.#prepared(sql).all(...values) as Row[];
  }

  async close(): Promise<void> {
    await this.#lastTransaction;
    this.#database.close();
  }

  #prepared(sql: string): StatementSync {
    return this.#statements.getOrInsertComputed(sql, () => {
      const statement = this.#database.prepare(sql);
      statement.setReadBigInts(true);
      return statement;
    });
  }
}

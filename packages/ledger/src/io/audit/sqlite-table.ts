import type { DatabaseSync, StatementSync } from "node:sqlite";
import type { Table } from "../../table.ts";

export interface Codec<Value> {
  encode(value: Value): string;
  decode(text: string): Value;
}

interface Cached<Value> {
  /** The cached value, or undefined if the table has no row for this key. */
  value: Value | undefined;
  isStored: boolean;
  isChanged: boolean;
}

/**
 * An SQLite table of `key` and `value`, behind a write-back cache. All entries about one id lie
 * close together in a ledger, so most rows are written only once, or are deleted before they are
 * ever written.
 */
export class SqliteTable<Key extends string, Value> implements Table<Key, Value> {
  readonly #cache = new Map<Key, Cached<Value>>();
  readonly #database: DatabaseSync;
  readonly #cachedMax: number;
  readonly #codec: Codec<Value>;
  readonly #sql: Record<"get" | "put" | "delete" | "clear" | "count" | "all", StatementSync>;

  constructor(database: DatabaseSync, name: string, codec: Codec<Value>, cachedMax: number) {
    this.#database = database;
    this.#codec = codec;
    this.#cachedMax = cachedMax;
    this.#sql = {
      get: database.prepare(`SELECT value FROM ${name} WHERE key = ?`),
      put: database.prepare(
        `INSERT INTO ${name} VALUES (?, ?) ON CONFLICT (key) DO UPDATE SET value = excluded.value`,
      ),
      delete: database.prepare(`DELETE FROM ${name} WHERE key = ?`),
      clear: database.prepare(`DELETE FROM ${name}`),
      count: database.prepare(`SELECT count(*) AS count FROM ${name}`),
      all: database.prepare(`SELECT key, value FROM ${name} ORDER BY rowid`),
    };
  }

  get size(): number {
    this.flush();
    return Number(this.#sql.count.get()?.["count"]);
  }

  get(key: Key): Value | undefined {
    return this.#load(key).value;
  }

  set(key: Key, value: Value): void {
    const cached = this.#load(key);
    if (cached.value === undefined) {
      // Move the key to the end of the cache. Rows are flushed in cache order, which must match
      // insertion order.
      this.#cache.delete(key);
      this.#cache.set(key, cached);
    }
    cached.value = value;
    cached.isChanged = true;
  }

  delete(key: Key): void {
    if (this.#cache.get(key)?.isStored !== false) this.#sql.delete.run(key);
    this.#cache.delete(key);
  }

  clear(): void {
    this.#cache.clear();
    this.#sql.clear.run();
  }

  *[Symbol.iterator](): Iterator<readonly [Key, Value]> {
    this.flush();
    for (const { key, value } of this.#sql.all.iterate())
      yield [key as Key, this.#codec.decode(String(value))];
  }

  /** Writes the changed rows within the caller's transaction, and empties the cache. */
  flush(): void {
    // SQLite rolls the transaction back when the disk is full. Drop the cache then, because later
    // writes would be auto-committed without the rest.
    if (!this.#database.isTransaction) this.#cache.clear();
    for (const [key, { value, isChanged }] of this.#cache)
      if (isChanged && value !== undefined) this.#sql.put.run(key, this.#codec.encode(value));
    this.#cache.clear();
  }

  #load(key: Key): Cached<Value> {
    const known = this.#cache.get(key);
    if (known !== undefined) return known;
    if (this.#cache.size >= this.#cachedMax) this.flush();
    const row = this.#sql.get.get(key);
    const value = row && this.#codec.decode(String(row["value"]));
    const cached = { value, isStored: row !== undefined, isChanged: false };
    this.#cache.set(key, cached);
    return cached;
  }
}

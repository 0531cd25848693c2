// The keys of the spent index, and their checksums. A checksum in each row would not be enough,
// because a damaged key is never found, and its id would look unused. So keys with the same first
// six bytes form a *bucket*, and a second table holds the sum of each bucket's checksums. A lookup
// reads both tables, and so notices a missing key as well as a changed one.

import type { DatabaseSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import { parseWideValue, unwrap, type Value } from "@quorate/core";
import type { Hex, SpentKey } from "@quorate/core/ports";
import { atomically } from "../sqlite/atomically.ts";
import { corruption } from "../sqlite/file-error.ts";
import { type ArrayQuery, arrayQueryOf } from "./array-query.ts";

/** With this many bytes, nearly every bucket has at most one key, and its number is a safe integer. */
const BUCKET_BYTES = 6;
const BUCKETS = 2 ** (8 * BUCKET_BYTES);
/** How many keys one step reads. That takes about 10 ms, during which votes wait. */
const STEP_KEYS = 1_000;

/**
 * The sums are valid for the buckets under `below`. Release 0.6.0 adds keys without them, so the
 * trigger declares all sums invalid, and `SpentTable.add` undoes that.
 */
export const SPENT_CHECKSUM_TABLES = `
  CREATE TABLE bucket (number INTEGER PRIMARY KEY, crc_sum INTEGER NOT NULL);
  CREATE TABLE checksummed (id INTEGER PRIMARY KEY CHECK (id = 1), below INTEGER NOT NULL);
  INSERT INTO checksummed SELECT 1, iif(EXISTS (SELECT 1 FROM spent), 0, ${BUCKETS});
  CREATE TRIGGER unsummed AFTER INSERT ON spent BEGIN UPDATE checksummed SET below = 0; END;`;

/** A key in lower-case hexadecimal digits without `0x`, and its value in decimal digits. */
type Row = readonly [digits: string, value: string];

const SQL = {
  /** A bucket's keys all sort before its first bytes followed by more 0xff bytes than a key has. */
  rows: `SELECT lower(hex(key)), value FROM spent
    WHERE key >= unhex(?) AND key < unhex(? || '${"ff".repeat(32)}') ORDER BY key`,
  keyAhead: `SELECT lower(hex(key)) FROM spent
    WHERE key >= unhex(?) ORDER BY key LIMIT 1 OFFSET ${STEP_KEYS - 1}`,
  sums: "SELECT number, crc_sum FROM bucket WHERE number BETWEEN ? AND ?",
  insert: "INSERT OR IGNORE INTO spent VALUES (unhex(?), ?) RETURNING 1",
  addToSum:
    "INSERT INTO bucket VALUES (?1, ?2) ON CONFLICT DO UPDATE SET crc_sum = crc_sum + excluded.crc_sum",
  setSum: "REPLACE INTO bucket VALUES (?, ?)",
  below: "SELECT below FROM checksummed",
  setBelow: "UPDATE checksummed SET below = ?",
} as const;

const digitsOf = (key: Hex): string => key.slice(2).toLowerCase();
const bucketOf = (digits: string): number => Number.parseInt(digits.slice(0, 2 * BUCKET_BYTES), 16);
const prefixOf = (bucket: number): string => bucket.toString(16).padStart(2 * BUCKET_BYTES, "0");
/** This text is a stored format. */
const checksumOf = ([digits, value]: Row): number => crc32(`${digits} ${value}`);

/** Each read verifies its buckets, and throws a `corruption` for a damaged one. */
export class SpentTable {
  readonly #database: DatabaseSync;
  readonly #query: ArrayQuery;
  #summedBelow: number;

  constructor(database: DatabaseSync) {
    this.#database = database;
    this.#query = arrayQueryOf(database);
    this.#summedBelow = this.#query<[number]>(SQL.below)[0]?.[0] ?? 0;
  }

  get(key: Hex): Value | undefined {
    const digits = digitsOf(key);
    const bucket = bucketOf(digits);
    const rows = this.#rowsOf(bucket, bucket);
    if (bucket < this.#summedBelow) this.#verify(rows, bucket, bucket);
    const row = rows.find(([stored]) => stored === digits);
    return row && unwrap(parseWideValue(row[1]));
  }

  /** Call it inside a transaction. A key that is already stored keeps its first value. */
  add(keys: readonly SpentKey[]): void {
    for (const { key, value } of keys) {
      const row: Row = [digitsOf(key), value.toString()];
      const isNew = this.#query(SQL.insert, ...row).length > 0;
      // The sum is never computed again from the stored keys, because that would hide damage.
      if (isNew) this.#query(SQL.addToSum, bucketOf(row[0]), checksumOf(row));
    }
    if (keys.length > 0) this.#query(SQL.setBelow, this.#summedBelow);
  }

  /** @returns whether more keys lack a checksum */
  addChecksums(): boolean {
    const first = this.#summedBelow;
    if (first >= BUCKETS) return false;
    const last = this.#endOfStep(first);
    atomically(this.#database, () => {
      for (const [bucket, sum] of sumsOf(this.#rowsOf(first, last)))
        this.#query(SQL.setSum, bucket, sum);
      this.#query(SQL.setBelow, last + 1);
    });
    this.#summedBelow = last + 1;
    return this.#summedBelow < BUCKETS;
  }

  verifyAll(): void {
    for (let first = 0; first < this.#summedBelow;) {
      const last = Math.min(this.#endOfStep(first), this.#summedBelow - 1);
      this.#verify(this.#rowsOf(first, last), first, last);
      first = last + 1;
    }
  }

  /** The last bucket of a step that begins with this one. */
  #endOfStep(first: number): number {
    const [row] = this.#query<[string]>(SQL.keyAhead, prefixOf(first));
    const last = row === undefined ? BUCKETS - 1 : bucketOf(row[0]);
    if (last >= first) return last;
    throw corruption("its keys are out of order");
  }

  #verify(rows: readonly Row[], first: number, last: number): void {
    const found = sumsOf(rows);
    const stored = this.#query<[number, number]>(SQL.sums, first, last);
    if (stored.length !== found.size || stored.some(([bucket, sum]) => found.get(bucket) !== sum))
      throw corruption("a key or its value is damaged");
  }

  #rowsOf(first: number, last: number): Row[] {
    return this.#query<Row>(SQL.rows, prefixOf(first), prefixOf(last));
  }
}

function sumsOf(rows: readonly Row[]): Map<number, number> {
  const sums = new Map<number, number>();
  for (const row of rows) {
    const bucket = bucketOf(row[0]);
    sums.set(bucket, (sums.get(bucket) ?? 0) + checksumOf(row));
  }
  return sums;
}

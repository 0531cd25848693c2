// The entries of the outcome feed, and their checksums. SQLite has none, and programs pay from what
// the feed serves. The checksums have their own table, so that release 0.6.0 can still append to
// the file. Its entries get theirs later, from `addChecksums`.

import type { DatabaseSync, SQLInputValue } from "node:sqlite";
import { crc32 } from "node:zlib";
import { type AbortReason, parseTxId, parseWideValue, unwrap } from "@quorate/core";
import type { FeedEntry, FeedOutcome, Hex } from "@quorate/core/ports";
import { atomically } from "../sqlite/atomically.ts";
import { corruption } from "../sqlite/file-error.ts";
import { type ArrayQuery, arrayQueryOf } from "./array-query.ts";

/** Keys are hashes, so an index of their first bytes finds them as well, at a third of the size. */
export const KEY_PREFIX = "substr(key, 1, 6)";

const HASH_PREFIX = "substr(tx_hash, 1, 6)";
/** Only searches use this index, so it has no checksums. */
export const CHAIN_TRANSACTION_INDEX = `CREATE INDEX by_chain_transaction ON entry (${HASH_PREFIX});`;

/** Every entry up to the position `through` has a checksum. */
export const ENTRY_CHECKSUM_TABLES = `
  CREATE TABLE entry_checksum (position INTEGER PRIMARY KEY, crc INTEGER NOT NULL);
  CREATE TABLE checksummed (id INTEGER PRIMARY KEY CHECK (id = 1), through INTEGER NOT NULL);
  INSERT INTO checksummed VALUES (1, 0);`;

/**
 * A damaged index would hide an entry, whose outcome would then be listed again. So, as in the spent
 * index, the entries that share a key's prefix form a bucket, which has the sum of their checksums.
 */
export const KEY_BUCKET_TABLE = `
  CREATE TABLE bucket (prefix BLOB PRIMARY KEY, crc_sum INTEGER NOT NULL) WITHOUT ROWID;
  INSERT INTO bucket
    SELECT ${KEY_PREFIX}, sum(crc) FROM entry_checksum CROSS JOIN entry USING (position) GROUP BY 1;
  CREATE TRIGGER summed AFTER INSERT ON entry_checksum BEGIN
    INSERT INTO bucket SELECT ${KEY_PREFIX}, new.crc FROM entry WHERE position = new.position
      ON CONFLICT DO UPDATE SET crc_sum = crc_sum + excluded.crc_sum;
  END;`;

/** An entry's checksum is the CRC-32 of this array as JSON, so its form is a stored format. */
type Fields = [
  position: number,
  stamp: number,
  kind: FeedEntry["kind"],
  key: Hex,
  txId: string | null,
  value: string | null,
  block: number | null,
  txHash: Hex | null,
  reason: AbortReason | null,
  singleEndpoint: number,
  forgedAtMs: number | null,
];

/** Selects an entry's `Fields`, its checksum, and whether it must have one. */
const SELECT = `
  SELECT position, stamp, kind, '0x' || lower(hex(key)), tx_id, value, block,
    iif(tx_hash IS NULL, NULL, '0x' || lower(hex(tx_hash))), reason, single_endpoint, forged_at_ms,
    crc, position <= (SELECT through FROM checksummed)
  FROM entry LEFT JOIN entry_checksum USING (position)`;
const IN_BUCKET = `${KEY_PREFIX} = substr(?1, 1, 6)`;
/** Selects how many entries the index has in a bucket, and whether their checksums have its sum. */
const CHECK_BUCKET = `
  SELECT count(*), sum(crc) IS (SELECT crc_sum FROM bucket WHERE prefix = substr(?1, 1, 6))
  FROM entry LEFT JOIN entry_checksum USING (position) WHERE ${IN_BUCKET}`;
const IN_RANGE = "position > ? AND position <= ?";

/** How many entries one step reads. That takes about 10 ms, during which votes wait. */
const STEP_ENTRIES = 1_000;

const checksumOf = (fields: Fields): number => crc32(JSON.stringify(fields));
const lowerCase = (hex: Hex): Hex => hex.toLowerCase() as Hex;

/** Each method verifies the entries that it reads, and throws a `corruption` for a damaged one. */
export class FeedEntries {
  readonly #database: DatabaseSync;
  readonly #query: ArrayQuery;

  constructor(database: DatabaseSync) {
    this.#database = database;
    this.#query = arrayQueryOf(database);
  }

  size(): number {
    return this.#number("SELECT max(position) FROM entry");
  }

  /** Without this check, a file that has lost its last entries would look like an older one. */
  verifySize(): void {
    const last = this.#number("SELECT max(position) FROM entry_checksum");
    if (last > this.size()) throw corruption(`entry ${last} is missing`);
  }

  between(after: number, through: number): FeedEntry[] {
    return this.#range(after, through).map(entryOf);
  }

  withKey(key: Hex): FeedEntry[] {
    const bytes = Buffer.from(key.slice(2), "hex");
    const [count, isWhole] = this.#query(CHECK_BUCKET, bytes)[0] ?? [];
    if (isWhole !== 1) throw corruption("the index of its keys is damaged");
    // Whole keys are compared only after the verification, or a damaged key would hide its entry.
    const entries = count === 0 ? [] : this.#select(IN_BUCKET, bytes).map(entryOf);
    return entries.filter((entry) => entry.key === lowerCase(key));
  }

  recordedBy(txHash: Hex, limit: number): FeedEntry[] {
    const condition = `${HASH_PREFIX} = substr(?1, 1, 6) AND tx_hash = ?1 LIMIT ?2`;
    return this.#select(condition, Buffer.from(txHash.slice(2), "hex"), limit).map(entryOf);
  }

  forgedSince(timeMs: number): FeedEntry[] {
    return this.#select("forged_at_ms > ? ORDER BY forged_at_ms", timeMs).map(entryOf);
  }

  /** The entries of a range whose block is above this one, or unknown. */
  above(block: bigint, after: number, through: number): FeedEntry[] {
    const condition = `${IN_RANGE} AND (block > ? OR block IS NULL)`;
    return this.#select(condition, after, through, block).map(entryOf);
  }

  append(outcome: FeedOutcome, stamp: number): void {
    const fields = fieldsOf({ ...outcome, position: this.size() + 1, stamp });
    const insert = `INSERT INTO entry
      VALUES (?, ?, ?, unhex(substr(?, 3)), ?, ?, ?, unhex(substr(?, 3)), ?, ?, ?)`;
    this.#query(insert, ...fields);
    this.#query("INSERT INTO entry_checksum VALUES (?, ?)", fields[0], checksumOf(fields));
    this.#query("UPDATE checksummed SET through = ?1 WHERE through = ?1 - 1", fields[0]);
  }

  /** @returns whether more entries may lack a checksum */
  addChecksums(): boolean {
    const after = this.#number("SELECT through FROM checksummed");
    const through = Math.min(this.size(), after + STEP_ENTRIES);
    if (through <= after) return false;
    const insert = "INSERT OR IGNORE INTO entry_checksum VALUES (?, ?)";
    atomically(this.#database, () => {
      for (const fields of this.#range(after, through))
        this.#query(insert, fields[0], checksumOf(fields));
      this.#query("UPDATE checksummed SET through = ?", through);
    });
    return through < this.size();
  }

  verifyAll(): void {
    this.verifySize();
    const size = this.size();
    for (let after = 0; after < size; after += STEP_ENTRIES)
      this.#range(after, after + STEP_ENTRIES);
  }

  /** Positions have no gaps, so one that is missing is damage too. */
  #range(after: number, through: number): Fields[] {
    const rows = this.#select(`${IN_RANGE} ORDER BY position`, after, through);
    const gap = rows.findIndex(([position], at) => position !== after + at + 1);
    const next = after + 1 + (gap === -1 ? rows.length : gap);
    if (gap !== -1 || (next <= through && next <= this.size()))
      throw corruption(`entry ${next} is missing`);
    return rows;
  }

  #select(condition: string, ...values: SQLInputValue[]): Fields[] {
    return this.#query(`${SELECT} WHERE ${condition}`, ...values).map((row) => {
      const mustHaveChecksum = row.pop() === 1;
      const checksum = row.pop();
      const fields = row as Fields;
      const isIntact = checksum === null ? !mustHaveChecksum : checksum === checksumOf(fields);
      if (!isIntact) throw corruption(`entry ${fields[0]} is damaged`);
      return fields;
    });
  }

  #number(sql: string): number {
    return Number(this.#query(sql)[0]?.[0] ?? 0);
  }
}

function fieldsOf(entry: FeedEntry): Fields {
  return [
    entry.position,
    entry.stamp,
    entry.kind,
    lowerCase(entry.key),
    entry.txId,
    entry.value?.toString() ?? null,
    entry.block === null ? null : Number(entry.block),
    entry.txHash && lowerCase(entry.txHash),
    entry.reason,
    Number(entry.singleEndpoint),
    entry.forgedAtMs,
  ];
}

function entryOf(fields: Fields): FeedEntry {
  const [position, stamp, kind, key, txId, value, block, txHash, reason, single, forgedAtMs] =
    fields;
  return {
    position,
    stamp,
    kind,
    key,
    txId: txId === null ? null : unwrap(parseTxId(txId)),
    value: value === null ? null : unwrap(parseWideValue(value)),
    block: block === null ? null : BigInt(block),
    txHash,
    reason,
    singleEndpoint: single === 1,
    forgedAtMs,
  };
}

import type { DatabaseSync, StatementSync } from "node:sqlite";
import type { Hex } from "@quorate/core/ports";
import {
  atomically,
  openSqlite,
  SqliteFileError,
  type SqliteFormat,
} from "@quorate/platform/sqlite";
import type { ObservedLog } from "../chain/consumer/ids.ts";
import { RouteScope, SCOPE_TABLE } from "../deposits/source/route-scope.ts";
import { LEAD_QUEUE_INDEX, SCAN_TABLES, ScanState } from "../deposits/source/scan-state.ts";
import type { Entry, Stage } from "./entry.ts";

const FORMAT: SqliteFormat = {
  name: "the relay's state",
  migrations: [
    `CREATE TABLE binding (subject TEXT NOT NULL) STRICT;
     CREATE TABLE entry (
       key TEXT PRIMARY KEY, transaction_hash TEXT NOT NULL, ordinal INTEGER NOT NULL,
       topics TEXT NOT NULL, data TEXT NOT NULL, block INTEGER NOT NULL, seen_ms INTEGER NOT NULL,
       stage TEXT NOT NULL DEFAULT 'new', stage_since_ms INTEGER NOT NULL,
       due_ms INTEGER NOT NULL DEFAULT 0, looks INTEGER NOT NULL DEFAULT 0, attempt INTEGER,
       failures INTEGER NOT NULL DEFAULT 0, losses INTEGER NOT NULL DEFAULT 0,
       parked_until_ms INTEGER NOT NULL DEFAULT 0, paid_at_block INTEGER, paid_at_hash TEXT
     ) STRICT;
     CREATE INDEX entry_of_transaction ON entry (transaction_hash);
     CREATE INDEX due_entry ON entry (stage, due_ms);
     CREATE INDEX oldest_entry ON entry (stage, stage_since_ms);
     CREATE INDEX new_entry ON entry (block) WHERE stage = 'new';
     CREATE TABLE gas (hour INTEGER PRIMARY KEY, used INTEGER NOT NULL) STRICT;`,
  ],
  additions: [
    SCAN_TABLES,
    SCOPE_TABLE,
    "CREATE TABLE costly_gas (hour INTEGER PRIMARY KEY, used INTEGER NOT NULL) STRICT",
    LEAD_QUEUE_INDEX,
  ],
  remedies: {
    locked: "another relay uses it. Each needs its own stateFile and its own key",
    damaged:
      "first check source.endBlock, because without this file the relay forgets an end block that it has passed. Then move it and its -wal file aside. The relay then reads again from source.startBlock",
  },
};

const COLUMNS = `key, transaction_hash AS transactionHash, ordinal, topics, data, block,
  seen_ms AS seenMs, stage, stage_since_ms AS stageSinceMs, due_ms AS dueMs, looks, attempt, failures,
  losses, parked_until_ms AS parkedUntilMs, paid_at_block AS paidAtBlock, paid_at_hash AS paidAtHash`;

/**
 * The names of the gas tables: one for all payments, and one for the part that costly payments
 * used.
 */
export type GasAccount = "gas" | "costly_gas";

const HOUR_MS = 3_600_000;
const DAY_HOURS = 24;
/**
 * Gas use is kept for two days, so that starting with a clock that is hours ahead does not delete
 * the last day's records.
 */
const KEPT_HOURS = 2 * DAY_HOURS;

/**
 * Adds the file's name and a remedy to an SQLite error. It is needed at run time too, because a
 * damaged page is detected only when it is read.
 */
export function explainStateError(path: string, error: unknown): unknown {
  return error instanceof Error && "errcode" in error
    ? new SqliteFileError(path, FORMAT, error)
    : error;
}

/**
 * Stores the scan cursor, the pending deposits and the last day's gas use in one SQLite file. A
 * lost or older file only repeats work, because the consumer pays each deposit once.
 */
export class RelayState {
  readonly scan: ScanState;
  readonly scope: RouteScope;
  readonly #database: DatabaseSync;
  readonly #startBlock: number;
  readonly #statements = new Map<string, StatementSync>();

  /**
   * @param subject the name of the route. If the file was written for another route or start block,
   * its cursor and deposits are reset
   */
  constructor(path: string, startBlock: number, subject: string) {
    this.#database = openSqlite(path, FORMAT, "exclusive");
    this.#startBlock = startBlock;
    this.scan = new ScanState(this.#database, startBlock);
    this.scope = new RouteScope(this.#database, this.scan);
    // Transactions sent by an earlier process are not tracked, so their deposits must be examined
    // again.
    this.#sql("UPDATE entry SET stage = 'new', due_ms = 0 WHERE stage = 'sent'").run();
    const binding = `${subject} ${startBlock}`;
    if (this.#sql("SELECT subject FROM binding").get()?.["subject"] === binding) return;
    this.beginAgain();
    atomically(this.#database, () => {
      this.#sql("DELETE FROM binding").run();
      this.#sql("INSERT INTO binding VALUES (?)").run(binding);
    });
  }

  /** Forgets the cursor and the deposits. */
  beginAgain(): void {
    atomically(this.#database, () => {
      this.#sql("DELETE FROM entry").run();
      this.scan.dropBefore(Number.MAX_SAFE_INTEGER);
      const block = this.#startBlock - 1;
      this.scan.setCursor({ block, hash: null, timeMs: null, rechecked: block, isReorged: false });
    });
  }

  /** Whether this source transaction has a deposit whose payment is not final. */
  has(transactionHash: Hex): boolean {
    const select = this.#sql("SELECT 1 FROM entry WHERE transaction_hash = ? LIMIT 1");
    return select.get(transactionHash) !== undefined;
  }

  get isEmpty(): boolean {
    return this.#sql("SELECT 1 FROM entry LIMIT 1").get() === undefined;
  }

  /** Stores new deposits. A deposit that is already stored is left unchanged. */
  add(logs: readonly (ObservedLog & { readonly key: Hex })[], block: number, nowMs: number): void {
    const insert = this.#sql(
      `INSERT OR IGNORE INTO entry (key, transaction_hash, ordinal, topics, data, block, seen_ms, stage_since_ms)
       VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?7)`,
    );
    atomically(this.#database, () => {
      for (const { key, transactionHash, ordinal, topics, data } of logs)
        insert.run(key, transactionHash, ordinal, topics.join(), data, block, Math.floor(nowMs));
    });
  }

  /**
   * The due deposits of a stage, longest overdue first, then in the order in which they were
   * stored.
   */
  due(stage: Stage, nowMs: number, limit: number): readonly Entry[] {
    const rest = "WHERE stage = ? AND due_ms <= ? ORDER BY due_ms, rowid LIMIT ?";
    return this.#entries(rest, stage, nowMs, limit);
  }

  /** The due deposits in the stage `new`, highest block first. */
  newest(nowMs: number, limit: number): readonly Entry[] {
    const rest =
      "INDEXED BY new_entry WHERE stage = 'new' AND due_ms <= ? ORDER BY block DESC LIMIT ?";
    return this.#entries(rest, nowMs, limit);
  }

  update(entry: Entry): void {
    const times = [entry.seenMs, entry.stageSinceMs, entry.dueMs, entry.parkedUntilMs].map(
      Math.floor,
    );
    const { stage, looks, attempt, failures, losses, paidAtBlock, paidAtHash, key } = entry;
    this.#sql(
      `UPDATE entry SET seen_ms = ?, stage_since_ms = ?, due_ms = ?, parked_until_ms = ?, stage = ?,
         looks = ?, attempt = ?, failures = ?, losses = ?, paid_at_block = ?, paid_at_hash = ? WHERE key = ?`,
    ).run(...times, stage, looks, attempt, failures, losses, paidAtBlock, paidAtHash, key);
  }

  remove(key: Hex): void {
    this.#sql("DELETE FROM entry WHERE key = ?").run(key);
  }

  makeAllDue(): void {
    this.#sql("UPDATE entry SET due_ms = 0 WHERE due_ms > 0").run();
  }

  /** Makes the deposits of a stage due now if they are scheduled after `latestMs`. */
  makeDueIfAfter(stage: Stage, latestMs: number): void {
    this.#sql("UPDATE entry SET due_ms = 0 WHERE stage = ? AND due_ms > ?").run(stage, latestMs);
  }

  /** Ends the backoff of the payments that were postponed only because they need too much gas. */
  unparkCostly(): void {
    this.#sql("UPDATE entry SET parked_until_ms = 0 WHERE stage = 'parked' AND failures = 0").run();
  }

  /** How many deposits are in a stage, and when the oldest of them entered it. */
  census(stage: Stage): { readonly count: number; readonly sinceMs: number | null } {
    const row: unknown = this.#sql(
      "SELECT count(*) AS count, min(stage_since_ms) AS sinceMs FROM entry WHERE stage = ?",
    ).get(stage);
    return row as { count: number; sinceMs: number | null };
  }

  /**
   * Adds gas to the total of the hour that contains `atMs`. A negative amount refunds unused gas.
   */
  chargeGas(atMs: number, gas: bigint, account: GasAccount = "gas"): void {
    const hour = Math.floor(atMs / HOUR_MS);
    this.#sql(`DELETE FROM ${account} WHERE hour < ?`).run(hour - KEPT_HOURS);
    this.#sql(
      `INSERT INTO ${account} VALUES (?1, ?2) ON CONFLICT DO UPDATE SET used = used + ?2`,
    ).run(hour, gas);
  }

  /** The gas used or reserved in the current hour and the 24 hours before it. */
  gasOfDay(nowMs: number, account: GasAccount = "gas"): bigint {
    const select = this.#sql(`SELECT total(used) AS used FROM ${account} WHERE hour >= ?`);
    return BigInt(Number(select.get(Math.floor(nowMs / HOUR_MS) - DAY_HOURS)?.["used"]));
  }

  /**
   * Shifts the recorded gas use after the clock has jumped from `fromMs` to `toMs`, so that none of
   * the last day's use expires early. After a jump forward, each record keeps its age. Records that
   * would be in the future are moved to `toMs`.
   */
  moveGas(fromMs: number, toMs: number): void {
    const fromHour = Math.floor(fromMs / HOUR_MS);
    const toHour = Math.floor(toMs / HOUR_MS);
    const shift = Math.max(0, toHour - fromHour);
    atomically(this.#database, () => {
      for (const account of ["gas", "costly_gas"] as const) {
        const take = this.#sql(`DELETE FROM ${account} WHERE hour >= ? RETURNING hour, used`);
        const rows = take.all(fromHour - DAY_HOURS);
        // The remaining gas had expired before the jump.
        this.#sql(`DELETE FROM ${account} WHERE hour > ?`).run(toHour);
        for (const { hour, used } of rows) {
          const atMs = Math.min(Number(hour) + shift, toHour) * HOUR_MS;
          this.chargeGas(atMs, BigInt(Number(used)), account);
        }
      }
    });
  }

  close(): void {
    this.#database.close();
  }

  #entries(rest: string, ...values: readonly (string | number)[]): readonly Entry[] {
    type Row = Omit<Entry, "log"> & Omit<ObservedLog, "topics"> & { topics: string };
    const rows: unknown = this.#sql(`SELECT ${COLUMNS} FROM entry ${rest}`).all(...values);
    return (rows as Row[]).map(({ transactionHash, ordinal, topics, data, ...others }) => ({
      ...others,
      log: { transactionHash, ordinal, topics: topics.split(",") as Hex[], data },
    }));
  }

  #sql(text: string): StatementSync {
    return this.#statements.getOrInsertComputed(text, () => this.#database.prepare(text));
  }
}

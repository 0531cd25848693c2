import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import type { Hex } from "@quorate/core/ports";
import {
  atomically,
  openSqlite,
  SqliteFileError,
  type SqliteFormat,
} from "@quorate/platform/sqlite";
import type { ObservedLog } from "../../chain/consumer/ids.ts";
import type { CheckedDeposits, DepositFinding } from "../../deposits/standing/deposit-checker.ts";
import { TRACKER_LIMITS } from "./limits.ts";

/**
 * A deposit's payment status. `unchecked` means that voting had finished before the tracker first
 * saw the deposit, as happens after an upgrade.
 */
export type Stage = DepositFinding["stage"] | "unchecked";

export const UNPAID_STAGES = [
  "voting",
  "payable",
  "held",
  "unapproved",
  "paused",
  "reverts",
  "skipped",
  "displaced",
] as const satisfies readonly Stage[];

/** A tracked deposit. Its times are when this observer noticed each step, by the wall clock. */
export interface Deposit {
  readonly key: Hex;
  readonly logHash: Hex;
  readonly transactionHash: Hex;
  readonly block: number;
  readonly attempt: number;
  readonly seenMs: number;
  readonly stage: Stage;
  readonly stageSinceMs: number;
  /**
   * When the deposit is checked next. Null once its payment is final, and while its stage is
   * `unchecked`.
   */
  readonly dueMs: number | null;
  /** The deposit's event log on the source chain. It is kept only until the payment is final. */
  readonly log: ObservedLog | null;
  readonly to: Hex | null;
  readonly amount: bigint | null;
  /** The asset to pay. Null until a payment or hold event of the guard names it. */
  readonly asset: Hex | null;
  readonly detail: Pick<DepositFinding, "untilMs" | "reason" | "approvals">;
  readonly recordedMs: number | null;
  readonly heldMs: number | null;
  readonly paidMs: number | null;
  readonly paidIn: Hex | null;
}

/** A guard's payment or hold event. `paidIn` is null for a hold. */
export interface Payment {
  readonly key: Hex;
  readonly logHash: Hex;
  readonly asset: Hex;
  readonly to: Hex;
  readonly amount: bigint;
  readonly paidIn: Hex | null;
}

/** What the tracker remembers beside the deposits. */
interface Notes {
  readonly route: string;
  /** The last event that was copied from the voter's state file, and that file's `rewinds` then. */
  readonly copied: { readonly position: number; readonly key: Hex; readonly rewinds: number };
  /** When this observer first saw the newest deposit that was submitted to the consumer. */
  readonly presentedSeenMs: number;
  readonly assets: CheckedDeposits["assets"];
}

export interface Selection {
  readonly by: "all" | "hash" | "recipient";
  readonly value: Hex | null;
  readonly isUnpaid: boolean;
  readonly before: { readonly seenMs: number; readonly key: Hex } | null;
  readonly limit: number;
}

const IS_UNPAID = "stage NOT IN ('paid', 'unchecked', 'untracked')";

/** Triggers maintain the per-stage counts in `census`, so counting takes constant time. */
const FORMAT: SqliteFormat = {
  name: "the list of deposits",
  migrations: [
    `CREATE TABLE note (name TEXT PRIMARY KEY, json TEXT NOT NULL) STRICT;
     CREATE TABLE deposit (
       key BLOB NOT NULL UNIQUE, log_hash BLOB NOT NULL, transaction_hash BLOB NOT NULL,
       block INTEGER NOT NULL, attempt INTEGER NOT NULL, seen_ms INTEGER NOT NULL,
       stage TEXT NOT NULL, stage_since_ms INTEGER NOT NULL, due_ms INTEGER,
       log TEXT, recipient BLOB, amount TEXT, asset BLOB, detail TEXT NOT NULL,
       recorded_ms INTEGER, held_ms INTEGER, paid_ms INTEGER, paid_in BLOB
     ) STRICT;
     CREATE INDEX by_time ON deposit (seen_ms);
     CREATE INDEX by_transaction ON deposit (transaction_hash);
     CREATE INDEX by_recipient ON deposit (recipient, seen_ms) WHERE recipient IS NOT NULL;
     CREATE INDEX by_stage ON deposit (stage, seen_ms) WHERE stage <> 'paid';
     CREATE INDEX unpaid ON deposit (seen_ms) WHERE stage NOT IN ('paid', 'unchecked', 'untracked');
     CREATE INDEX payable ON deposit (stage_since_ms) WHERE stage = 'payable';
     CREATE INDEX due ON deposit (due_ms) WHERE due_ms IS NOT NULL;
     CREATE TABLE census (stage TEXT PRIMARY KEY, count INTEGER NOT NULL) STRICT;
     CREATE TRIGGER added AFTER INSERT ON deposit BEGIN
       INSERT INTO census VALUES (new.stage, 1) ON CONFLICT DO UPDATE SET count = count + 1;
     END;
     CREATE TRIGGER removed AFTER DELETE ON deposit BEGIN
       UPDATE census SET count = count - 1 WHERE stage = old.stage;
     END;
     CREATE TRIGGER moved AFTER UPDATE OF stage ON deposit WHEN old.stage <> new.stage BEGIN
       UPDATE census SET count = count - 1 WHERE stage = old.stage;
       INSERT INTO census VALUES (new.stage, 1) ON CONFLICT DO UPDATE SET count = count + 1;
     END;`,
  ],
  remedies: {
    locked: "another observer uses it. Stop that one first",
    damaged: "move it and its -wal file aside. The observer then builds it again",
  },
};

/** `observer.db` gives `observer.deposits.db`. */
export const depositFileOf = (stateFile: string): string =>
  `${stateFile.replace(/\.db$/, "")}.deposits.db`;

/** Adds the file's name and a remedy to an SQLite error. */
export const explainBookError = (path: string, error: unknown): unknown =>
  error instanceof Error && "errcode" in error ? new SqliteFileError(path, FORMAT, error) : error;

/**
 * Stores a route's deposits in one SQLite file. Everything in it can be rebuilt from the voter's
 * file and the chains, so commits are not synced, and a file made for another route is emptied.
 * Every query uses an index.
 */
export class DepositBook {
  readonly #database: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  /** @param route as `nameOfRoute` gives it @throws SqliteFileError */
  constructor(path: string, route: string) {
    this.#database = openSqlite(path, FORMAT, "exclusive");
    try {
      if (this.note("route") === route) return;
      this.atomically(() => {
        this.#database.exec("DELETE FROM deposit; DELETE FROM note");
        this.setNote("route", route);
      });
    } catch (error) {
      this.close();
      throw explainBookError(path, error);
    }
  }

  atomically(work: () => void): void {
    atomically(this.#database, work);
  }

  note<Name extends keyof Notes>(name: Name): Notes[Name] | undefined {
    const row = this.#prepare("SELECT json FROM note WHERE name = ?").get(name);
    return row && (JSON.parse(String(row["json"])) as Notes[Name]);
  }

  setNote<Name extends keyof Notes>(name: Name, value: Notes[Name]): void {
    this.#prepare("INSERT OR REPLACE INTO note VALUES (?, ?)").run(name, JSON.stringify(value));
  }

  get(key: Hex): Deposit | undefined {
    return this.#select("WHERE key = ?", blobOf(key))[0];
  }

  put(deposit: Deposit): void {
    const row = rowOf(deposit);
    const names = Object.keys(row);
    const sql = `INSERT INTO deposit (${names.join()}) VALUES (${names.map((name) => `:${name}`).join()})
      ON CONFLICT (key) DO UPDATE SET ${names.map((name) => `${name} = :${name}`).join()}`;
    this.#prepare(sql).run(row);
  }

  remove(key: Hex): void {
    this.#prepare("DELETE FROM deposit WHERE key = ?").run(blobOf(key));
  }

  /** The deposits that are due for a check, the most overdue first. */
  due(nowMs: number, limit: number): readonly Deposit[] {
    return this.#select("WHERE due_ms <= ? ORDER BY due_ms LIMIT ?", nowMs, limit);
  }

  /**
   * Reschedules checks that are planned after `latestMs` to now, which corrects for a wall clock
   * that was ahead.
   */
  clampDueTimes(nowMs: number, latestMs: number): void {
    this.#prepare("UPDATE deposit SET due_ms = ? WHERE due_ms > ?").run(nowMs, latestMs);
  }

  /** Makes the newest unpaid deposits due now. The others keep their scheduled times. */
  wakeUnpaid(nowMs: number, limit: number): void {
    this.#prepare(
      `UPDATE deposit SET due_ms = min(due_ms, ?) WHERE rowid IN
         (SELECT rowid FROM deposit INDEXED BY unpaid WHERE ${IS_UNPAID} ORDER BY seen_ms DESC LIMIT ?)`,
    ).run(nowMs, limit);
  }

  newestUnchecked(limit: number): readonly Deposit[] {
    const clause = "WHERE stage = ? AND stage <> 'paid' ORDER BY seen_ms DESC LIMIT ?";
    return this.#select(clause, "unchecked", limit);
  }

  count(stage: Stage): number {
    return this.#figure("SELECT count FROM census WHERE stage = ?", stage) ?? 0;
  }

  /**
   * When the oldest deposit in a stage was first seen.
   * @param stage any stage except `paid`
   */
  oldestSeenMs(stage: Stage): number | null {
    const select = "SELECT min(seen_ms) FROM deposit WHERE stage = ? AND stage <> 'paid'";
    return this.#figure(select, stage);
  }

  /**
   * Since when a deposit has waited for a relay. Of the skipped deposits only the first is read, so
   * that the query stays cheap. Each of them has already waited too long.
   */
  payableSinceMs(): number | null {
    return this.#figure(
      `SELECT min(since_ms) FROM (
         SELECT min(stage_since_ms) AS since_ms FROM deposit INDEXED BY payable WHERE stage = 'payable'
         UNION ALL
         SELECT (SELECT stage_since_ms FROM deposit INDEXED BY by_stage
                 WHERE stage = 'skipped' AND stage <> 'paid' ORDER BY seen_ms LIMIT 1))`,
    );
  }

  /**
   * Detects a consumer that can pay no one, for example because its token is paused: several deposits
   * revert, and no later one was paid. A payment of zero proves nothing, since it moves no tokens.
   * @returns the deposit that completed the run of reverts, or null if there is no such run
   */
  revertingRun(): Deposit | null {
    const { revertsInARow } = TRACKER_LIMITS;
    if (this.count("reverts") < revertsInARow) return null;
    // This reads only the deposits since the newest payment.
    const paidSeenMs = this.#figure(
      `SELECT seen_ms FROM deposit INDEXED BY by_time WHERE stage = 'paid' AND amount IS NOT '0'
       ORDER BY seen_ms DESC LIMIT 1`,
    );
    const [deposit = null] = this.#select(
      "WHERE stage = ? AND stage <> 'paid' AND seen_ms > ? ORDER BY seen_ms LIMIT 1 OFFSET ?",
      "reverts",
      paidSeenMs ?? 0,
      revertsInARow - 1,
    );
    return deposit;
  }

  /** Finds the deposits that match a selection, newest first. */
  find({ by, value, isUnpaid, before, limit }: Selection): readonly Deposit[] {
    const match = {
      all: isUnpaid ? "INDEXED BY unpaid WHERE :value IS NULL" : "WHERE :value IS NULL",
      // For a search by hash, `+seen_ms` below stops SQLite from scanning the whole time index.
      hash: "WHERE (key = :value OR transaction_hash = :value)",
      recipient: "INDEXED BY by_recipient WHERE recipient = :value",
    }[by];
    const time = by === "hash" ? "+seen_ms" : "seen_ms";
    const rows = this.#prepare(
      `SELECT * FROM deposit ${match} ${isUnpaid ? `AND ${IS_UNPAID}` : ""}
       AND ${time} <= :seen AND (${time} < :seen OR +key < :key)
       ORDER BY ${time} DESC, +key DESC LIMIT :limit`,
    ).all({
      value: blobOf(value),
      seen: before?.seenMs ?? Number.MAX_SAFE_INTEGER,
      key: blobOf(before?.key ?? null),
      limit,
    });
    return rows.map(depositOf);
  }

  close(): void {
    this.#database.close();
  }

  #select(clause: string, ...values: readonly SQLInputValue[]): readonly Deposit[] {
    const rows = this.#prepare(`SELECT * FROM deposit ${clause}`).all(...values);
    return rows.map(depositOf);
  }

  #figure(sql: string, ...values: readonly string[]): number | null {
    const [figure] = Object.values(this.#prepare(sql).get(...values) ?? {});
    return typeof figure === "number" ? figure : null;
  }

  #prepare(sql: string): StatementSync {
    return this.#statements.getOrInsertComputed(sql, () => this.#database.prepare(sql));
  }
}

const blobOf = (hex: Hex | null): Buffer | null => hex && Buffer.from(hex.slice(2), "hex");

function rowOf(deposit: Deposit): Record<string, SQLInputValue> {
  const { log, detail } = deposit;
  return {
    key: blobOf(deposit.key),
    log_hash: blobOf(deposit.logHash),
    transaction_hash: blobOf(deposit.transactionHash),
    block: deposit.block,
    attempt: deposit.attempt,
    seen_ms: deposit.seenMs,
    stage: deposit.stage,
    stage_since_ms: deposit.stageSinceMs,
    due_ms: deposit.dueMs,
    log: log && JSON.stringify({ ordinal: log.ordinal, topics: log.topics, data: log.data }),
    recipient: blobOf(deposit.to),
    amount: deposit.amount?.toString() ?? null,
    asset: blobOf(deposit.asset),
    detail: JSON.stringify({
      untilMs: detail.untilMs,
      reason: detail.reason,
      approvals: detail.approvals,
    }),
    recorded_ms: deposit.recordedMs,
    held_ms: deposit.heldMs,
    paid_ms: deposit.paidMs,
    paid_in: blobOf(deposit.paidIn),
  };
}

function depositOf(row: Record<string, unknown>): Deposit {
  const hex = (name: string): Hex => `0x${Buffer.from(row[name] as Uint8Array).toString("hex")}`;
  const optional = <T>(name: string, read: (name: string) => T): T | null =>
    row[name] === null ? null : read(name);
  const number = (name: string): number => Number(row[name]);
  const text = (name: string): string => row[name] as string;
  const transactionHash = hex("transaction_hash");
  return {
    key: hex("key"),
    logHash: hex("log_hash"),
    transactionHash,
    block: number("block"),
    attempt: number("attempt"),
    seenMs: number("seen_ms"),
    stage: text("stage") as Stage,
    stageSinceMs: number("stage_since_ms"),
    dueMs: optional("due_ms", number),
    log: optional("log", (name) => ({
      ...(JSON.parse(text(name)) as ObservedLog),
      transactionHash,
    })),
    to: optional("recipient", hex),
    amount: optional("amount", (name) => BigInt(text(name))),
    asset: optional("asset", hex),
    detail: JSON.parse(text("detail")) as Deposit["detail"],
    recordedMs: optional("recorded_ms", number),
    heldMs: optional("held_ms", number),
    paidMs: optional("paid_ms", number),
    paidIn: optional("paid_in", hex),
  };
}

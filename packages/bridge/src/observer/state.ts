import type { DatabaseSync } from "node:sqlite";
import type { Hex, Logger } from "@quorate/core/ports";
import {
  atomically,
  openSqlite,
  SqliteFileError,
  type SqliteFormat,
} from "@quorate/platform/sqlite";
import { SCAN_LIMITS } from "../deposits/limits.ts";
import { RouteScope, SCOPE_TABLE } from "../deposits/source/route-scope.ts";
import {
  type Cursor,
  LEAD_QUEUE_INDEX,
  SCAN_TABLES,
  ScanState,
  URGENT,
} from "../deposits/source/scan-state.ts";
import { ObserverError } from "./errors.ts";

/**
 * Release 0.2.0 ignores these tables, and 0.3.0 created them without recording the migration.
 * - `verified`: transactions whose stored events match their receipts. The triggers delete the row
 *   if 0.2.0 changes those events.
 * - `superseded`: events that 0.2.0 had stored, and that the receipts contradict.
 */
const RECEIPT_TABLES = `
  CREATE INDEX IF NOT EXISTS event_of_transaction ON event (transaction_hash);
  CREATE TABLE IF NOT EXISTS verified (transaction_hash TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;
  CREATE TRIGGER IF NOT EXISTS event_added AFTER INSERT ON event BEGIN
    DELETE FROM verified WHERE transaction_hash = new.transaction_hash;
  END;
  CREATE TRIGGER IF NOT EXISTS event_removed AFTER DELETE ON event BEGIN
    DELETE FROM verified WHERE transaction_hash = old.transaction_hash;
  END;
  CREATE TABLE IF NOT EXISTS superseded (
    transaction_hash TEXT NOT NULL, key TEXT NOT NULL, hash TEXT NOT NULL,
    PRIMARY KEY (transaction_hash, key, hash)
  ) STRICT;`;

/**
 * Withholds votes from transactions whose receipt exceeds 16 MiB. Releases 0.3.0 and 0.4.0 could
 * not read those, and their manual says that such a deposit is never paid. It may therefore have
 * been paid by hand, and must not get votes just because of an upgrade.
 */
const WITHHELD_TABLE = `
  CREATE TABLE withheld (transaction_hash TEXT PRIMARY KEY, block INTEGER NOT NULL) STRICT;
  INSERT OR IGNORE INTO withheld SELECT transaction_hash, block FROM lead
    WHERE problem LIKE '%is longer than 16777216 bytes%';
  DELETE FROM lead WHERE transaction_hash IN (SELECT transaction_hash FROM withheld);`;

const FORMAT: SqliteFormat = {
  name: "the observer's state",
  migrations: [
    `CREATE TABLE binding (name TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT;
     CREATE TABLE cursor (
       block INTEGER NOT NULL, hash TEXT, time_ms INTEGER,
       rechecked INTEGER NOT NULL, reorged INTEGER NOT NULL
     ) STRICT;
     CREATE TABLE event (
       key TEXT PRIMARY KEY, hash TEXT NOT NULL, block INTEGER NOT NULL,
       transaction_hash TEXT NOT NULL, seen_ms INTEGER NOT NULL,
       attempt INTEGER NOT NULL, open INTEGER NOT NULL
     ) STRICT;
     CREATE INDEX open_event ON event (block) WHERE open = 1;`,
  ],
  additions: [RECEIPT_TABLES, SCAN_TABLES, SCOPE_TABLE, LEAD_QUEUE_INDEX, WITHHELD_TABLE],
  remedies: {
    locked:
      "another process uses it. To observe another event, add a route to that observer. Otherwise stop it first",
    damaged:
      "first check source.startBlock and source.endBlock: without this file the observer forgets any reorg and any end block that it has passed, and deposits could be paid twice. Then move it and its -wal file aside. The observer then reads again from source.startBlock",
  },
};

const EVENT_COLUMNS =
  "key, hash, block, transaction_hash AS transactionHash, seen_ms AS seenMs, attempt";
const IS_VERIFIED =
  "EXISTS (SELECT 1 FROM verified WHERE transaction_hash = event.transaction_hash)";
const START_BLOCK = "source.startBlock";
const REWINDS = "rewinds";
const firstBlockNameOf = (consumer: string): string => `firstSourceBlock of ${consumer}`;
const confirmationsNameOf = (consumer: string): string => `confirmationsMax of ${consumer}`;

/**
 * Adds the file's name and a remedy to an SQLite error. Such errors can occur after opening, since
 * a damaged page is noticed only when it is read.
 */
export function explainStateError(path: string, error: unknown): unknown {
  return error instanceof Error && "errcode" in error
    ? new SqliteFileError(path, FORMAT, error)
    : error;
}

/** An event log in a final source block, as the trustees vote on it. */
export interface SourceEvent {
  readonly key: Hex;
  readonly hash: Hex;
  readonly block: number;
  readonly transactionHash: Hex;
}

export interface OpenEvent extends SourceEvent {
  readonly seenMs: number;
  readonly attempt: number;
}

/**
 * The attempt number stored for an event log that `source.where` filters out. Such a log gets no
 * votes, and is stored only if its transaction has another log that passes the filter.
 */
export const NO_ATTEMPT = 0;

export interface StoredEvent extends OpenEvent {
  readonly isOpen: boolean;
}

/**
 * A stored event with its `position`, which increases in insertion order. A deleted event's
 * position may be reused.
 */
export type PlacedEvent = StoredEvent & { readonly position: number };

/** An event that release 0.2.0 stored, and may have voted on, but that the receipt contradicts. */
export interface SupersededEvent {
  readonly key: Hex;
  readonly hash: Hex;
}

/**
 * Stores the scan cursor and the source events in one SQLite file. Commits are atomic but not
 * synced to disk. Losing the latest commits only repeats work, because the node's journal prevents
 * conflicting votes on an id.
 */
export class ObserverState {
  readonly scan: ScanState;
  readonly scope: RouteScope;
  readonly #path: string;
  readonly #database: DatabaseSync;
  #startBlock: number;

  /** @param startBlock the first block to read, if the file is new. See `followStartBlock` */
  constructor(path: string, startBlock: number) {
    this.#path = path;
    this.#startBlock = startBlock;
    this.#database = openSqlite(path, FORMAT, "exclusive");
    this.scan = new ScanState(this.#database, startBlock);
    this.scope = new RouteScope(this.#database, this.scan);
    this.#requireReceiptsOfOpenEvents();
  }

  /**
   * Binds the file to the settings that its events depend on.
   * @throws ObserverError if the file was already used with other values
   */
  bind(facts: Readonly<Record<string, string | number>>): void {
    const select = this.#database.prepare("SELECT value FROM binding WHERE name = ?");
    const insert = this.#database.prepare("INSERT OR REPLACE INTO binding VALUES (?, ?)");
    // A mistake in the configuration may be corrected until the first block has been read.
    const isUsed = this.isUsed();
    for (const [name, value] of Object.entries(facts)) {
      const stored = select.get(name)?.["value"];
      if (stored === String(value)) continue;
      if (stored !== undefined && isUsed)
        throw new ObserverError(
          `${this.#path} was made for ${name} ${String(stored)}, not ${value}. Correct the configuration, or name a new stateFile. ` +
            "For a new consumer, all trustees first give the old route a source.endBlock, and raise source.startBlock past that block. Otherwise both consumers pay the same deposits",
        );
      insert.run(name, String(value));
    }
  }

  /** The first block whose event logs may get votes. */
  get startBlock(): number {
    return this.#startBlock;
  }

  /**
   * How often events were deleted to be read again, or the start block was lowered. When this
   * changes, a reader of `eventsAfter` must start from the first position.
   */
  get rewinds(): number {
    return Number(this.#bound(REWINDS) ?? 0);
  }

  /**
   * The first source block that this consumer accepts, as `noteFirstSourceBlock` stored it. Null if
   * none is stored.
   */
  firstSourceBlockOf(consumer: string): number | null {
    const stored = this.#bound(firstBlockNameOf(consumer));
    return stored === null ? null : Number(stored);
  }

  /**
   * Stores a guard's first source block, or 0 for any other consumer, in case the node can't read
   * it at a later start.
   */
  noteFirstSourceBlock(consumer: string, block: number): void {
    this.#rebind(firstBlockNameOf(consumer), block);
  }

  /** The number of confirmations that `noteConfirmationsMax` stored for this consumer, or 0. */
  confirmationsMaxOf(consumer: string): number {
    return Number(this.#bound(confirmationsNameOf(consumer)) ?? 0);
  }

  /**
   * Stores how many confirmations a consumer requires the observers to wait for, in case the node
   * can't read that at a later start.
   */
  noteConfirmationsMax(consumer: string, blocks: number): void {
    this.#rebind(confirmationsNameOf(consumer), blocks);
  }

  /**
   * Handles a guard's move to another cluster. The new cluster has recorded none of the events, so
   * all are read again. That is safe, because the guard never pays the same source event twice.
   * @returns whether the guard has moved
   */
  followMove({ id, recorder }: { readonly id: string; readonly recorder: string }): boolean {
    const hasMoved =
      (this.#bound("cluster") ?? id) !== id || (this.#bound("recorder") ?? recorder) !== recorder;
    atomically(this.#database, () => {
      this.#rebind("cluster", id);
      this.#rebind("recorder", recorder);
      if (!hasMoved) return;
      this.#database.exec("DELETE FROM event; DELETE FROM superseded");
      this.#rebind(REWINDS, this.rewinds + 1);
      this.scan.moveTo(this.#startBlock);
    });
    return hasMoved;
  }

  /**
   * Applies a changed `source.startBlock`. If it was lowered, reading restarts there. If it was
   * raised, earlier events get no more votes, because an older consumer may have paid them. Call it
   * after `bind`.
   * @param firstSourceBlock the guard's first source block, which overrides a lower setting
   */
  followStartBlock(logger: Logger, firstSourceBlock = 0): void {
    const database = this.#database;
    const startBlock = Math.max(this.#startBlock, firstSourceBlock);
    this.#startBlock = startBlock;
    const stored = this.#bound(START_BLOCK);
    const before = stored === null ? null : Number(stored);
    if (before === startBlock) return;
    // Release 0.2.0 did not store the setting. If it has not read a block yet, its cursor still
    // shows the old start.
    const isLowered = before === null ? !this.isUsed() : startBlock < before;
    const dropped = atomically(database, () => {
      this.#rebind(START_BLOCK, startBlock);
      if (isLowered && before !== null) this.#rebind(REWINDS, this.rewinds + 1);
      if (isLowered && startBlock <= this.cursor().block) this.scan.moveTo(startBlock);
      this.scan.dropBefore(startBlock);
      return database.prepare("DELETE FROM event WHERE open = 1 AND block < ?").run(startBlock)
        .changes;
    });
    if (before !== null) logger.info("source.startBlock has changed", { before, startBlock });
    if (dropped > 0)
      logger.warn(
        "open events before source.startBlock get no more votes: lower source.startBlock again only if none of them was paid in another way",
        {
          events: Number(dropped),
          startBlock,
        },
      );
  }

  cursor(): Cursor {
    return this.scan.cursor();
  }

  /**
   * Makes `next` the next block to read, and deletes the events from there on. It also restarts a
   * scan that a reorg has stopped, and allows votes on oversized transactions in block `next` that
   * were waiting for an operator's consent.
   *
   * Unconfirmed events from release 0.2.0 are kept, because only their rows show which votes may
   * have been cast.
   */
  restartAt(next: number): void {
    const forget = this.#database.prepare(
      `DELETE FROM event WHERE block >= ? AND transaction_hash NOT IN
         (SELECT transaction_hash FROM event WHERE open = 1 AND NOT ${IS_VERIFIED})`,
    );
    atomically(this.#database, () => {
      forget.run(next);
      this.#rebind(REWINDS, this.rewinds + 1);
      this.#database.prepare("DELETE FROM withheld WHERE block = ?").run(next);
      this.scan.moveTo(next);
      this.scan.setCursor({ ...this.cursor(), isReorged: false });
    });
  }

  isVerified(transactionHash: Hex): boolean {
    const select = this.#database.prepare("SELECT 1 FROM verified WHERE transaction_hash = ?");
    return select.get(transactionHash) !== undefined;
  }

  isWithheld(transactionHash: Hex): boolean {
    const select = this.#database.prepare("SELECT 1 FROM withheld WHERE transaction_hash = ?");
    return select.get(transactionHash) !== undefined;
  }

  /**
   * Describes the first transaction that gets no votes until an operator allows them. Null if there
   * is none.
   */
  describeWithheld(): string | null {
    const row = this.#database
      .prepare("SELECT * FROM withheld WHERE block >= ? ORDER BY block LIMIT 1")
      .get(this.#startBlock);
    if (row === undefined) return null;
    const block = Number(row["block"]);
    return (
      `transaction ${String(row["transaction_hash"])} gets no vote, because an earlier release could not read its receipt and it may have been paid by hand. ` +
      `If it is unpaid, restart once with --from-block ${block}. If it is paid, raise source.startBlock above ${block} once all deposits up to that block are paid`
    );
  }

  /**
   * All of a source transaction's stored events, including finished ones and those not yet verified
   * by a receipt.
   */
  eventsOf(transactionHash: Hex): readonly StoredEvent[] {
    const rows: unknown = this.#database
      .prepare(`SELECT ${EVENT_COLUMNS}, open FROM event WHERE transaction_hash = ?`)
      .all(transactionHash);
    return (rows as (OpenEvent & { open: number })[]).map(({ open, ...event }) => ({
      ...event,
      isOpen: open === 1,
    }));
  }

  eventOf(key: Hex): PlacedEvent | undefined {
    return this.#placedEvents("key = ?", key)[0];
  }

  /** The events that were stored after a position, including those whose voting has finished. */
  eventsAfter(position: number, limit: number): readonly PlacedEvent[] {
    return this.#placedEvents("rowid > ? ORDER BY rowid LIMIT ?", position, limit);
  }

  /** Replaces a transaction's events by those of its receipt, atomically. */
  storeVerified(
    transactionHash: Hex,
    events: readonly StoredEvent[],
    superseded: readonly SupersededEvent[],
  ): void {
    const database = this.#database;
    const insert = database.prepare("INSERT INTO event VALUES (?, ?, ?, ?, ?, ?, ?)");
    const supersede = database.prepare("INSERT OR IGNORE INTO superseded VALUES (?, ?, ?)");
    const restore = database.prepare(
      "DELETE FROM superseded WHERE transaction_hash = ? AND hash = ?",
    );
    atomically(database, () => {
      database.prepare("DELETE FROM event WHERE transaction_hash = ?").run(transactionHash);
      for (const { key, hash, block, seenMs, attempt, isOpen } of events)
        insert.run(key, hash, block, transactionHash, seenMs, attempt, Number(isOpen));
      // A transaction that a reorg removed may have been mined again in a later block.
      for (const { hash } of events) restore.run(transactionHash, hash);
      for (const { key, hash } of superseded) supersede.run(transactionHash, key, hash);
      if (events.length > 0)
        database.prepare("INSERT INTO verified VALUES (?)").run(transactionHash);
    });
  }

  supersededOf(transactionHash: Hex): readonly SupersededEvent[] {
    const rows: unknown = this.#database
      .prepare("SELECT key, hash FROM superseded WHERE transaction_hash = ?")
      .all(transactionHash);
    return rows as SupersededEvent[];
  }

  /**
   * The events that receipts have verified but that are not yet confirmed on chain, in chain order,
   * up to the route's end block.
   */
  openEvents(): readonly OpenEvent[] {
    const rows: unknown = this.#database
      .prepare(
        `SELECT ${EVENT_COLUMNS} FROM event WHERE open = 1 AND block <= ? AND ${IS_VERIFIED} ORDER BY block, rowid`,
      )
      .all(this.scope.endBlock ?? Number.MAX_SAFE_INTEGER);
    return rows as OpenEvent[];
  }

  setAttempt(key: Hex, attempt: number): void {
    this.#database.prepare("UPDATE event SET attempt = ? WHERE key = ?").run(attempt, key);
  }

  /** Corrects the times of unconfirmed events that were found while the wall clock was ahead. */
  clampEventTimes(nowMs: number): void {
    this.#database
      .prepare("UPDATE event SET seen_ms = ? WHERE open = 1 AND seen_ms > ?")
      .run(nowMs, nowMs + SCAN_LIMITS.storedAheadMsMax);
  }

  closeEvent(key: Hex): void {
    this.#database.prepare("UPDATE event SET open = 0 WHERE key = ?").run(key);
  }

  closeTransaction(transactionHash: Hex): void {
    this.#database
      .prepare("UPDATE event SET open = 0 WHERE transaction_hash = ?")
      .run(transactionHash);
  }

  /** Whether a block has been read with this file. */
  isUsed(): boolean {
    const hasEvents = this.#database.prepare("SELECT 1 FROM event LIMIT 1").get() !== undefined;
    return hasEvents || this.cursor().hash !== null;
  }

  close(): void {
    this.#database.close();
  }

  #placedEvents(condition: string, ...values: readonly (string | number)[]): PlacedEvent[] {
    const rows: unknown = this.#database
      .prepare(`SELECT rowid AS position, ${EVENT_COLUMNS}, open FROM event WHERE ${condition}`)
      .all(...values);
    return (rows as (OpenEvent & { position: number; open: number })[]).map(
      ({ open, ...event }) => ({ ...event, isOpen: open === 1 }),
    );
  }

  #bound(name: string): string | null {
    const row = this.#database.prepare("SELECT value FROM binding WHERE name = ?").get(name);
    return row === undefined ? null : String(row["value"]);
  }

  #rebind(name: string, value: string | number): void {
    this.#database.prepare("INSERT OR REPLACE INTO binding VALUES (?, ?)").run(name, String(value));
  }

  /**
   * Queues the unconfirmed events from release 0.2.0 for verification by receipts. That release
   * took them from `eth_getLogs`, so they are only candidates.
   */
  #requireReceiptsOfOpenEvents(): void {
    const rows: unknown = this.#database
      .prepare(`SELECT ${EVENT_COLUMNS} FROM event WHERE open = 1 AND NOT ${IS_VERIFIED}`)
      .all();
    const leads = (rows as OpenEvent[]).map(({ block, transactionHash, seenMs }) => ({
      block,
      transactionHash,
      seenMs,
      listings: {},
      isRecovered: false,
      dueMs: URGENT,
      failures: 0,
      problem: null,
    }));
    atomically(this.#database, () => this.scan.addLeads(leads));
  }
}

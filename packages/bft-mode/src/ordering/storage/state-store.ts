import { join } from "node:path";
import type { SQLInputValue } from "node:sqlite";
import {
  addViolation,
  assert,
  emptySnapshot,
  type NodeId,
  type SignedVote,
  type TxId,
  type TxSnapshot,
  type TxStatus,
  utf8,
  type ViolationType,
} from "@quorate/core";
import type { LedgerAppend, LedgerHead, LedgerStore } from "@quorate/core/ports";
import { tileIn } from "@quorate/ledger";
import { cutTile } from "@quorate/ledger/tlog";
import { SqliteFileError, type SqliteFormat } from "@quorate/platform/sqlite";
import { CLOCKS, type Clock } from "../replicated/clocks.ts";
import { type Head, type Tx, type Violation, violationIdOf } from "../replicated/state.ts";
import { decodeFields, decodeRow, encodeRow, type StoredId } from "../replicated/state-codec.ts";
import type { StateTables } from "../replicated/state-tables.ts";
import { Database, pack } from "./database.ts";
import { withEvidenceInOrder } from "./evidence-order.ts";
import { HeldRows, REPLACE_TX } from "./held-rows.ts";
import { PART_SCHEMA, PartStore } from "./part-store.ts";
import { SNAPSHOT_SCHEMA, SnapshotStore } from "./snapshot-store.ts";

/**
 * The tables of `state.db`. Under rules version 1, an id is stored as a binary row in `tx` plus a
 * row in `vote` for each vote, as release 0.1.0 expects. Version 2 stores one text row in `tx`,
 * whose votes refer to rows in `part`.
 */
const SCHEMA = `
  CREATE TABLE IF NOT EXISTS file (path TEXT PRIMARY KEY, value BLOB);
  CREATE TABLE IF NOT EXISTS tx (id TEXT PRIMARY KEY, status TEXT, ${CLOCKS.join(", ")}, value BLOB);
  ${CLOCKS.map((c) => `CREATE INDEX IF NOT EXISTS by_${c} ON tx (${c}, id) WHERE ${c} NOT NULL`).join(";")};
  CREATE TABLE IF NOT EXISTS vote (tx TEXT, node TEXT, value BLOB, PRIMARY KEY (tx, node));
  CREATE TABLE IF NOT EXISTS violation (id TEXT PRIMARY KEY, value BLOB)`;

/**
 * The SQL condition for an open id. A query must repeat it exactly, or SQLite will not use the
 * partial index.
 */
const IS_OPEN = "(status IN ('COLLECTING', 'THRESHOLD_REACHED', 'SUBMITTED') OR deadline NOT NULL)";
const OPEN_INDEX = `CREATE INDEX open_tx ON tx (day, id) WHERE ${IS_OPEN}`;
const IS_ABORTED = "status = 'ABORTED_BYZANTINE'";
const ABORTED_INDEX = `CREATE INDEX IF NOT EXISTS aborted_tx ON tx (id) WHERE ${IS_ABORTED}`;

const FORMAT: SqliteFormat = {
  name: "the log's state",
  migrations: [SCHEMA, OPEN_INDEX, SNAPSHOT_SCHEMA, PART_SCHEMA],
  additions: [ABORTED_INDEX],
  remedies: {
    damaged:
      "move it and its -wal file aside: the node then rebuilds it from log.db. If blocks are pruned, move its whole folder aside",
  },
};

/**
 * Stores the state derived from the blocks in `state.db`: the tally, the ledger's files and the
 * snapshots. It needs a sync only before the blocks that could rebuild it are pruned. The node
 * reads its own uncommitted writes, while a CLI command sees only committed ones.
 */
export class StateStore implements StateTables {
  readonly db: Database;
  readonly parts: PartStore;
  readonly snapshots: SnapshotStore;
  readonly #held: HeldRows;

  /**
   * Opens the store.
   * @param directory null keeps the state in memory
   */
  constructor(directory: string | null, isOwner = true) {
    const file = directory === null ? ":memory:" : join(directory, "state.db");
    this.db = new Database(file, FORMAT, isOwner);
    this.parts = new PartStore(this.db);
    this.snapshots = new SnapshotStore(this.db);
    this.#held = new HeldRows(this.db);
  }

  /** Makes all commits durable. */
  sync(): void {
    this.db.durably(() => this.#putFile("head", this.head()));
  }

  /** The block at which this node has found its state to differ from the others'. */
  divergedAt(): number | null {
    return this.#file("diverged");
  }

  putDivergedAt(height: number): void {
    this.#putFile("diverged", height);
  }

  #file<T>(path: string): T | null {
    return this.db.column<T>("SELECT value FROM file WHERE path = ?", path)[0] ?? null;
  }

  #putFile(path: string, value: unknown): void {
    this.db.run("REPLACE INTO file VALUES (?, ?)", path, pack(value));
  }

  head(): Head | null {
    return this.#file("head");
  }

  putHead(head: Head): void {
    this.#putFile("head", head);
  }

  tx(txId: TxId): Tx {
    const row = this.#row(txId);
    const clocks = { settle: null, deadline: null, day: null };
    if (row === undefined)
      return { snapshot: emptySnapshot(txId), clocks, opener: null, seenBy: [] };
    const tx =
      typeof row === "string"
        ? this.#decoded(row, (text) => decodeRow(text, (place) => this.parts.vote(place)))
        : this.#withVoteRows(row);
    const violations = new Map<NodeId, Set<ViolationType>>();
    for (const { nodeId, type } of this.violationsOf(txId))
      if (nodeId !== null) addViolation(violations, nodeId, type);
    return { ...tx, snapshot: { ...tx.snapshot, violations } };
  }

  withoutVotes(txId: TxId): Tx | undefined {
    const row = this.#row(txId);
    return row === undefined ? undefined : this.#withoutVotes([row])[0];
  }

  #row(txId: TxId): Tx | string | undefined {
    const sql = "SELECT value FROM tx WHERE id = ?";
    return this.#held.get(txId)?.text ?? this.db.column<Tx | string>(sql, txId)[0];
  }

  /**
   * Flushes the buffered rows, and runs a query. Use it for any query of `tx` that is not a lookup
   * by id.
   */
  #search<T>(sql: string, ...values: SQLInputValue[]): T[] {
    this.#held.write();
    return this.db.column(sql, ...values);
  }

  #decoded(row: string, decode: (row: string) => Tx): Tx {
    try {
      return decode(row);
    } catch (cause) {
      throw cause instanceof SqliteFileError ? cause : this.db.damage("a row is damaged", cause);
    }
  }

  #withVoteRows(tx: Tx): Tx {
    const sql = "SELECT value FROM vote WHERE tx = ? ORDER BY rowid";
    const all = this.db.column<SignedVote>(sql, tx.snapshot.txId);
    const votes = new Map(all.map((one) => [one.vote.nodeId, one]));
    return { ...tx, snapshot: { ...tx.snapshot, votes } };
  }

  putTx(tx: Tx, before: TxSnapshot["votes"]): void {
    const { txId, status, votes } = tx.snapshot;
    const row = pack({ ...tx, snapshot: { ...tx.snapshot, votes: null, violations: null } });
    this.#held.write();
    this.db.run(REPLACE_TX, txId, status, ...CLOCKS.map((clock) => tx.clocks[clock]), row);
    if (votes.size < before.size) this.db.run("DELETE FROM vote WHERE tx = ?", txId);
    for (const [nodeId, { vote, proof }] of votes)
      if (!before.has(nodeId))
        this.db.run("INSERT INTO vote VALUES (?, ?, ?)", txId, nodeId, pack({ vote, proof }));
  }

  putRow(tx: Tx, row: string): void {
    this.#held.put(tx, row);
  }

  storedId(txId: TxId): StoredId & { readonly isArchived: boolean } {
    const [stored] = this.storedIds([txId]);
    assert(stored !== undefined, "each id gets a row");
    return stored;
  }

  /** Reads the rows and violations of these ids, for a snapshot. */
  storedIds(txIds: readonly TxId[]): (StoredId & { readonly isArchived: boolean })[] {
    const sql = `
      SELECT wanted.value, tx.value, tx.id NOT NULL AND tx.day IS NULL, EXISTS (
        SELECT 1 FROM violation
        WHERE violation.id > wanted.value || '/' AND violation.id < wanted.value || '0')
      FROM json_each(?) AS wanted LEFT JOIN tx ON tx.id = wanted.value ORDER BY wanted.key`;
    return this.db
      .rows<[TxId, unknown, 0 | 1, 0 | 1]>(sql, JSON.stringify(txIds))
      .map(([txId, stored, isArchived, hasViolations]) => {
        // Snapshots are more frequent than commits under load, so they flush no buffered row.
        const held = this.#held.get(txId);
        const row = held?.text ?? stored;
        return {
          row: typeof row === "string" ? row : encodeRow(this.tx(txId)),
          violations: hasViolations === 1 ? this.violationsOf(txId) : [],
          isArchived: held ? held.clocks.day === null : isArchived === 1,
        };
      });
  }

  /**
   * The sequence number of the latest write of any id, or 0 before the first. It increases with
   * every write.
   */
  lastWrite(): number {
    return this.#search<number | null>("SELECT max(rowid) FROM tx")[0] ?? 0;
  }

  /** The sequence number of this id's last write, or 0 if it was never written. */
  lastWriteOf(txId: TxId): number {
    if (this.#held.has(txId)) this.#held.write();
    return this.db.column<number>("SELECT rowid FROM tx WHERE id = ?", txId)[0] ?? 0;
  }

  /** The height at which the oldest running `day` timer started. */
  oldestDay(): number | null {
    const sql = "SELECT day, id FROM tx WHERE day NOT NULL ORDER BY day LIMIT 1";
    const [oldest] = this.db.rows<[number, TxId]>(sql);
    // Flush only the buffered rows that could change the answer.
    if (oldest === undefined || this.#held.has(oldest[1])) this.#held.write();
    else this.#held.writeRunning("day", 0, oldest[0] - 1);
    return this.db.column<number>(sql)[0] ?? null;
  }

  putViolation(violation: Violation): void {
    this.db.run("REPLACE INTO violation VALUES (?, ?)", violationIdOf(violation), pack(violation));
  }

  /**
   * An id's violations have keys that start with `txId/`. The range query works because ids contain
   * no slash, and "0" is the character after "/".
   */
  violationsOf(txId: TxId): Violation[] {
    const sql = "SELECT value FROM violation WHERE id > ? AND id < ? ORDER BY id";
    return this.db.column<Violation>(sql, `${txId}/`, `${txId}0`).map(withEvidenceInOrder);
  }

  violationsAfter(id: string, limit: number): Violation[] {
    const sql = "SELECT value FROM violation WHERE id > ? ORDER BY id LIMIT ?";
    return this.db.column<Violation>(sql, id, limit).map(withEvidenceInOrder);
  }

  running(clock: Clock, after: number, through: number, limit: number): TxId[] {
    if (through <= after) return [];
    const sql = `SELECT id FROM tx WHERE ${clock} > ? AND ${clock} <= ? ORDER BY ${clock}, id LIMIT ?`;
    // Every block runs this query, so flush only the matching buffered rows. SQLite's copies of the
    // other buffered rows are outdated, and are filtered out.
    this.#held.writeRunning(clock, after, through);
    const isCurrent = (txId: TxId): boolean => !this.#held.has(txId);
    const found = this.db.column<TxId>(sql, after, through, limit);
    if (found.every(isCurrent)) return found;
    const more = this.db.column<TxId>(sql, after, through, limit + this.#held.size);
    return more.filter(isCurrent).slice(0, limit);
  }

  loneIds(): TxId[] {
    const isLone = "status = 'COLLECTING' AND deadline IS NULL";
    return this.#search(`SELECT id FROM tx WHERE ${IS_OPEN} AND ${isLone} ORDER BY day, id`);
  }

  /**
   * A page of ids without their votes, oldest first. The (day, id) cursor stays valid even if that
   * id is archived meanwhile.
   */
  pageAfter(which: "open" | "stored", day: number, id: string, limit: number): Tx[] {
    const condition = which === "open" ? IS_OPEN : "day NOT NULL";
    const sql = `SELECT value FROM tx WHERE ${condition} AND (day, id) > (?, ?) ORDER BY day, id LIMIT ?`;
    return this.#withoutVotes(this.#search(sql, day, id, limit));
  }

  idsAfter(id: string, limit: number): TxId[] {
    return this.#search("SELECT id FROM tx WHERE id > ? ORDER BY id LIMIT ?", id, limit);
  }

  abortedAfter(id: string, limit: number): TxId[] {
    const sql = `SELECT id FROM tx WHERE ${IS_ABORTED} AND id > ? ORDER BY id LIMIT ?`;
    return this.#search(sql, id, limit);
  }

  #withoutVotes(rows: readonly (Tx | string)[]): Tx[] {
    return rows.map((row) => (typeof row === "string" ? this.#decoded(row, decodeFields) : row));
  }

  /** The unarchived ids with this status, oldest first. */
  withStatus(status: TxStatus): TxId[] {
    const sql = "SELECT id FROM tx WHERE day NOT NULL AND status = ? ORDER BY day";
    return this.#search(sql, status);
  }

  /**
   * Reads one of the ledger's files.
   * @param path the path of a document or a full tile. A partial tile is stored under its full
   * tile's path
   */
  ledgerFile(path: string): Uint8Array | null {
    return this.#file(`ledger/${path}`);
  }

  putLedgerFile(path: string, bytes: Uint8Array): void {
    this.#putFile(`ledger/${path}`, bytes);
  }

  putLedgerHead(head: LedgerHead): void {
    this.#putFile("ledger", head);
  }

  /**
   * The ledger's first year. The smallest path starts with it, because digits sort before any
   * document's name.
   */
  firstLedgerYear(): number {
    const [path] = this.db.column<string>("SELECT min(path) FROM file WHERE path > 'ledger/'");
    return Number(path?.split("/")[1]);
  }

  /** Stores new ledger files. A tile replaces its earlier, partial versions. */
  appendLedger({ head, tiles, documents }: LedgerAppend): void {
    for (const [path, bytes] of tiles)
      this.#putFile(`ledger/${tileIn(`${head.year}/${path}`)?.full}`, bytes);
    for (const [path, text] of documents) this.#putFile(`ledger/${path}`, utf8(text));
    this.putLedgerHead(head);
  }

  readonly ledger: LedgerStore = {
    name: "the log's state",
    head: async () => this.#file<LedgerHead>("ledger"),
    read: async (path) => {
      const named = tileIn(path);
      const bytes = this.ledgerFile(named?.full ?? path);
      return named && bytes ? cutTile(named.tile, bytes) : bytes;
    },
    put: async (path, text) => this.#putFile(`ledger/${path}`, utf8(text)),
    append: async (append) => {
      this.appendLedger(append);
      return "appended";
    },
  };
}

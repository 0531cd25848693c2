import { closeSync, openSync } from "node:fs";
import type { DatabaseSync } from "node:sqlite";
import { atomically, openSqlite, type SqliteFormat } from "@quorate/platform/sqlite";
import { giveToOwner } from "@quorate/platform/files";

export const HISTORY_FILE = "old-history.db";

/**
 * Besides these tables, the file gets a copy of each PostgreSQL table, with values in PostgreSQL's
 * text form.
 */
const HISTORY: SqliteFormat = {
  name: "the pre-charter history",
  migrations: [
    `CREATE TABLE etcd (key TEXT PRIMARY KEY, value TEXT NOT NULL);
     CREATE TABLE contract_record (key TEXT, value TEXT, block_number TEXT, tx_hash TEXT);
     CREATE TABLE journal_vote (node_id TEXT, tx_id TEXT, value TEXT);
     CREATE TABLE journal_accusation (node_id TEXT, line TEXT);`,
  ],
  remedies: { damaged: "copy it again from the directory of `quorate migrate cluster`" },
};

export type Cells = readonly (string | null)[];

export const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;

/**
 * An SQLite file with a copy of all the old cluster's data. The migration reads each source once,
 * into this file.
 */
export class History implements Disposable {
  readonly database: DatabaseSync;

  private constructor(database: DatabaseSync) {
    this.database = database;
  }

  static create(path: string): History {
    closeSync(openSync(path, "wx", 0o600));
    giveToOwner(path);
    const database = openSqlite(path, HISTORY, "exclusive");
    // Durability is not needed, because an interrupted copy is discarded. WAL mode is avoided,
    // because a finished copy may be opened on a read-only disk.
    database.exec("PRAGMA journal_mode = MEMORY; PRAGMA synchronous = OFF");
    return new History(database);
  }

  static open(path: string): History {
    return new History(openSqlite(path, HISTORY, "guest"));
  }

  addTable(table: string, columns: readonly string[]): void {
    const definitions = columns.map((column) => `${quoted(column)} TEXT`);
    this.database.exec(`CREATE TABLE ${quoted(table)} (${definitions.join(", ")})`);
  }

  insert(table: string, rows: readonly Cells[]): void {
    const blanks = rows[0]?.map(() => "?").join(", ");
    if (blanks === undefined) return;
    const insert = this.database.prepare(`INSERT INTO ${quoted(table)} VALUES (${blanks})`);
    atomically(this.database, () => {
      for (const row of rows) insert.run(...row);
    });
  }

  /**
   * Lists the copied tables.
   * @param column if given, list only the tables that have this column
   */
  tables(column: string | null = null): readonly string[] {
    const query = `
      SELECT DISTINCT t.name FROM sqlite_schema t, pragma_table_info(t.name) c
      WHERE t.type = 'table' AND t.name <> 'schema_version' AND c.name = coalesce(?, c.name)
      ORDER BY 1`;
    return this.database
      .prepare(query)
      .all(column)
      .map((row) => String(row["name"]));
  }

  count(table: string): number {
    return Number(this.database.prepare(`SELECT count(*) AS n FROM ${quoted(table)}`).get()?.["n"]);
  }

  /**
   * Yields a copied table's rows, or nothing if the table was not copied.
   * @param columns an SQL select list
   */
  *select(columns: string, table: string): Generator<Cells> {
    if (!this.tables().includes(table)) return;
    const query = this.database.prepare(`SELECT ${columns} FROM ${quoted(table)}`);
    for (const row of query.iterate()) yield Object.values(row) as Cells;
  }

  /**
   * The copied etcd keys that start with `prefix`, with the prefix removed. Keys are relative to
   * the cluster's root.
   */
  *etcdKeys(prefix: string): Generator<readonly [rest: string, value: string]> {
    const query = this.database.prepare(
      "SELECT * FROM etcd WHERE key >= ? AND key < ? ORDER BY key",
    );
    for (const { key, value } of query.iterate(prefix, `${prefix}\u{10ffff}`))
      yield [String(key).slice(prefix.length), String(value)];
  }

  etcdValue(key: string): string | null {
    const row = this.database.prepare("SELECT value FROM etcd WHERE key = ?").get(key);
    return row === undefined ? null : String(row["value"]);
  }

  [Symbol.dispose](): void {
    this.database.close();
  }
}

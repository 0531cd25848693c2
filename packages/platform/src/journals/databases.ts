import { existsSync } from "node:fs";
import { SqliteFileError } from "../sqlite/file-error.ts";
import { type SqliteFormat, verifySqlite } from "../sqlite/open-sqlite.ts";
import { hasTable } from "./array-query.ts";
import { HOLE_TABLE } from "./holes.ts";
import { SPENT_CHECKSUM_TABLES, SpentTable } from "./spent-table.ts";

const REBUILD = "move it and its -wal file aside: the node then builds a new one from the chain";

export const spentIndexPathOf = (journalFile: string): string => `${journalFile}.spent`;

export const SPENT_INDEX: SqliteFormat = {
  name: "the index of spent keys",
  migrations: [
    `CREATE TABLE spent (key BLOB PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;
     CREATE TABLE state (
       id INTEGER PRIMARY KEY CHECK (id = 1),
       cluster TEXT NOT NULL,
       has_seen_retirement INTEGER NOT NULL DEFAULT 0,
       from_block TEXT,
       through_block TEXT,
       current_at_ms INTEGER
     );`,
    "ALTER TABLE state ADD COLUMN lineage TEXT",
  ],
  additions: [
    `CREATE TABLE IF NOT EXISTS seen_etcd (
       id INTEGER PRIMARY KEY CHECK (id = 1),
       lineage TEXT NOT NULL,
       bookmark TEXT,
       rollback_at_ms INTEGER NOT NULL,
       suspected_at_ms INTEGER
     );`,
    HOLE_TABLE,
    SPENT_CHECKSUM_TABLES,
  ],
  verifyRows: (database) => {
    if (hasTable(database, "bucket")) new SpentTable(database).verifyAll();
  },
  remedies: { damaged: REBUILD, other: `check its disk and "charter", or ${REBUILD}` },
};

/**
 * Verifies a stopped node's SQLite file, without creating or migrating it.
 * @throws the error that the node would get at start-up
 */
export function verifyDatabase(path: string, format: SqliteFormat): void {
  try {
    if (existsSync(path)) verifySqlite(path, format);
  } catch (error) {
    // A locked file passes: the running node that holds the lock has opened it successfully.
    if (!(error instanceof SqliteFileError && error.code === "locked")) throw error;
  }
}

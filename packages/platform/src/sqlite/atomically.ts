import type { DatabaseSync } from "node:sqlite";

/** Runs synchronous work in one transaction. If the work throws, none of its writes stay. */
export function atomically<T>(database: DatabaseSync, work: () => T): T {
  database.exec("BEGIN");
  try {
    const result = work();
    database.exec("COMMIT");
    return result;
  } finally {
    // After some errors, such as a full disk, SQLite has rolled back already.
    if (database.isTransaction) database.exec("ROLLBACK");
  }
}

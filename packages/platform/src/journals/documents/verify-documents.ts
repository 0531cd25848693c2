import { existsSync } from "node:fs";
import { join } from "node:path";
import { SqliteFileError } from "../../sqlite/file-error.ts";
import { openSqlite, verifySqlite } from "../../sqlite/open-sqlite.ts";
import { arrayQueryOf, hasTable } from "../array-query.ts";
import { catalogPathOf, DOCUMENT_CATALOG, factsOf, pathsAt } from "./document-format.ts";
import { areIntact, SELECT_USES, type UseRow, useOf } from "./document-store.ts";

export interface DocumentsReport {
  readonly documents: number;
  readonly usedBytes: number;
  /** The questions whose document is absent or damaged, in the order of their names. */
  readonly lacking: readonly string[];
}

/**
 * Reads every stored document, and changes nothing. The node may be running.
 * @throws the error that the node would get from its catalog
 */
export async function verifyDocuments(directory: string): Promise<DocumentsReport> {
  const path = catalogPathOf(directory);
  const empty: DocumentsReport = { documents: 0, usedBytes: 0, lacking: [] };
  if (!existsSync(path)) return empty;
  verifySqlite(path, DOCUMENT_CATALOG);
  using database = openSqlite(path, DOCUMENT_CATALOG, "guest");
  if (!hasTable(database, "document")) return empty;
  try {
    const query = arrayQueryOf(database);
    const names = (condition: string, ...values: string[]): string[] =>
      query<[string]>(`SELECT name FROM use WHERE ${condition}`, ...values).flat();
    const uses = database.prepare(SELECT_USES);
    uses.setReturnArrays(true);
    for (const row of uses.iterate() as Iterable<unknown> as Iterable<UseRow>) useOf(row);
    const lacking = names("is_missing = 1");
    let [documents, usedBytes, after] = [0, 0, ""];
    for (;;) {
      const sql =
        "SELECT id, facts, crc, disk_bytes FROM document WHERE id > ? ORDER BY id LIMIT 1";
      const [row] = query<[string, string, number, number]>(sql, after);
      if (row === undefined) break;
      const [id, facts, crc, diskBytes] = row;
      if (!(await areIntact(pathsAt(join(directory, id)), factsOf(id, facts, crc))))
        lacking.push(...names("id = ?", id));
      documents++;
      usedBytes += diskBytes;
      after = id;
    }
    return { documents, usedBytes, lacking: [...new Set(lacking)].toSorted() };
  } catch (cause) {
    throw new SqliteFileError(path, DOCUMENT_CATALOG, cause);
  }
}

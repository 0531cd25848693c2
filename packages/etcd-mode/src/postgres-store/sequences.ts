import type { AbortOptions } from "@quorate/core/ports";
import type { Pool } from "pg";
import { booleanOf, textOf } from "./row.ts";
import { withSession } from "./session.ts";

/**
 * Lists each column of the schema that a sequence fills, if this role may read both. The names are
 * returned quoted for SQL.
 */
const SEQUENCES = `
  SELECT sequence, attrelid::regclass::text AS owner, quote_ident(attname) AS name
  FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid,
    pg_get_serial_sequence(attrelid::regclass::text, attname) AS sequence
  WHERE relnamespace = to_regnamespace(current_setting('search_path')) AND relkind = 'r'
    AND attnum > 0 AND NOT attisdropped AND sequence IS NOT NULL
    AND has_sequence_privilege(sequence, 'SELECT') AND has_table_privilege(attrelid, 'SELECT')
  ORDER BY owner`;

/**
 * Lists the tables whose id sequence is behind their rows, and would repeat an id. That happens
 * after logical replication, which copies rows but not sequences. `sql/raise-sequences.sql` repairs
 * it.
 * @throws StoreError
 */
export function tablesAheadOfSequences(pool: Pool, options: AbortOptions = {}): Promise<string[]> {
  return withSession(pool, options, async (session) => {
    const doing = "comparing the sequences with their tables";
    const tables: string[] = [];
    for (const column of await session.query(doing, SEQUENCES)) {
      const table = textOf(column, "owner");
      const highest = `(SELECT max(${textOf(column, "name")}) FROM ${table})`;
      const [row = {}] = await session.query(
        doing,
        `SELECT COALESCE(last_value + is_called::int <= ${highest}, false) AS behind
         FROM ${textOf(column, "sequence")}`,
      );
      if (booleanOf(row, "behind")) tables.push(table);
    }
    return tables;
  });
}

import type { AbortOptions } from "@quorate/core/ports";
import type { Pool } from "pg";
import { numberOf } from "./row.ts";
import { Database } from "./session.ts";

const SIZE = "SELECT pg_database_size(current_database()) AS bytes";

/**
 * The size of the whole database's files, without the write-ahead log. It reads no table.
 * @throws StoreError
 */
export async function databaseBytes(pool: Pool, options: AbortOptions = {}): Promise<number> {
  const [row = {}] = await new Database(pool).rows(options, "measuring the database", SIZE);
  return numberOf(row, "bytes");
}

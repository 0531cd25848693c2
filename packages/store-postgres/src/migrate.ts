import { readFile } from "node:fs/promises";

import { type AbortOptions, type Logger, StoreError } from "@quorate/ports";

import { withConnection } from "./connect/one-connection.ts";
import type { PostgresServer } from "./connect/server.ts";
import { DEFAULT_SCHEMA } from "./schema-name.ts";
import { readSchemaState, SCHEMA_VERSION } from "./schema-state.ts";
import type { Session } from "./session.ts";

/** The user must be allowed to create the schema, or to create in it where it is there already. */
export interface MigrateParameters extends PostgresServer, AbortOptions {
  /** The cluster's schema, see `schemaOf`. Default `quorate`. */
  readonly schema?: string;
  readonly logger: Logger;
}

/** The same from src/ and from dist/. */
const SCHEMA_FILE = new URL("../../../sql/schema.sql", import.meta.url);

/** For each statement, and so also for the wait on another process that creates the schema. */
const TIMEOUT_MS = 60_000;

/**
 * Creates the schema from `sql/schema.sql` in one transaction, unless it is there. Any number of
 * processes may call this at once: one does the work and the others wait for it.
 * @returns whether this call created it
 * @throws StoreError SCHEMA when it has another version or may not be created; UNAVAILABLE, TIMEOUT.
 */
export async function migrate(parameters: MigrateParameters): Promise<boolean> {
  const { schema = DEFAULT_SCHEMA, logger } = parameters;
  const created = await withConnection(
    { ...parameters, schema },
    (connection) => createUnlessThere(connection, schema),
    { applicationName: "quorate-migrate", statementTimeoutMs: TIMEOUT_MS, lockTimeoutMs: 0 },
  );
  if (created) logger.info("schema created", { schema, version: SCHEMA_VERSION });
  return created;
}

/** This release's schema as SQL, and the names of its tables. */
export async function readSchemaFile(): Promise<{ text: string; tables: readonly string[] }> {
  const text = await readFile(SCHEMA_FILE, "utf8");
  return { text, tables: text.match(/(?<=^CREATE TABLE )\w+/gm) ?? [] };
}

/** The key of the advisory lock that is held while a schema is created or restored, as SQL. */
export function schemaLockKey(schema: string): string {
  return `pg_catalog.hashtextextended('quorate/schema/${schema}', 0)`;
}

// Closing the connection releases the lock, and rolls back after a failure.
async function createUnlessThere(connection: Session, schema: string): Promise<boolean> {
  const doing = `creating schema ${schema}`;
  // Before BEGIN: within a transaction the catalog's cache can miss what was created meanwhile.
  await connection.query(doing, `SELECT pg_advisory_lock(${schemaLockKey(schema)})`);
  const state = await readSchemaState(connection);
  if (state.kind === "current") return false;
  if (state.kind === "other") throw new StoreError("SCHEMA", state.problem, { retryable: false });
  if (!state.mayCreate)
    throw new StoreError(
      "SCHEMA",
      `this user may not create schema ${schema}; a database administrator makes room by: CREATE SCHEMA ${schema} AUTHORIZATION ${connection.client.user}`,
      { retryable: false },
    );
  await connection.query(doing, "BEGIN");
  // Even "IF NOT EXISTS" takes the right to create one.
  if (!state.exists) await connection.query(doing, `CREATE SCHEMA "${schema}"`);
  await connection.query(doing, (await readSchemaFile()).text);
  await connection.query(doing, "INSERT INTO schema_version VALUES ($1)", [SCHEMA_VERSION]);
  await connection.query(doing, "COMMIT");
  return true;
}

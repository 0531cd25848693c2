import { readFileSync } from "node:fs";
import type { AbortOptions, Logger } from "@quorate/ports";
import { Pool } from "pg";
import { withConnection } from "./connect/one-connection.ts";
import type { PostgresServer } from "./connect/server.ts";
import { booleanOf, numberOf, textOf } from "./row.ts";
import { DEFAULT_SCHEMA } from "./schema-name.ts";
import { type Queries, type Session, withSession } from "./session.ts";
import { lasting } from "./store-error.ts";

/** The user must be allowed to create the schema, or to create in it where it is there already. */
export interface MigrateParameters extends PostgresServer, AbortOptions {
  /** The cluster's schema, see `schemaOf`. Default `quorate`. */
  readonly schema?: string;
  readonly logger: Logger;
}

/** For each statement, and so also for the wait on another process that creates the schema. */
const TIMEOUT_MS = 60_000;

/** The version of `sql/schema.sql`. A release works with this one only. */
export const SCHEMA_VERSION = 4;

export type SchemaState =
  | { readonly kind: "current" }
  /** `mayCreate`: whether this user may create the schema, or tables in it where it exists. */
  | { readonly kind: "missing"; readonly exists: boolean; readonly mayCreate: boolean }
  | { readonly kind: "other"; readonly problem: string };

// The search path is the schema's name.
const FACTS = `
  SELECT name, to_regclass('schema_version') IS NOT NULL AS has_version,
    to_regnamespace(name) IS NOT NULL AS there,
    CASE WHEN to_regnamespace(name) IS NULL
      THEN has_database_privilege(current_database(), 'CREATE')
      ELSE has_schema_privilege(name, 'CREATE') END AS may_create
  FROM current_setting('search_path') AS name`;

/**
 * Reads whether the pool's schema has the tables of this release. Changes nothing.
 * @throws StoreError UNAVAILABLE, TIMEOUT, REFUSED
 */
export function schemaState(pool: Pool, options: AbortOptions = {}): Promise<SchemaState> {
  return withSession(pool, options, readSchemaState);
}

export async function readSchemaState(queries: Queries): Promise<SchemaState> {
  const doing = "reading the schema's version";
  const [facts = {}] = await queries.query(doing, FACTS);
  if (!booleanOf(facts, "has_version"))
    return {
      kind: "missing",
      exists: booleanOf(facts, "there"),
      mayCreate: booleanOf(facts, "may_create"),
    };
  const [row = {}] = await queries.query(doing, "SELECT version FROM schema_version");
  const problem = versionProblem(`schema ${textOf(facts, "name")}`, numberOf(row, "version"));
  return problem === null ? { kind: "current" } : { kind: "other", problem };
}

/** Why this release refuses a schema or a backup of that version; null when it does not. */
export function versionProblem(subject: string, version: number): string | null {
  if (version === SCHEMA_VERSION) return null;
  return `${subject} has schema version ${version}, and this release needs ${SCHEMA_VERSION}: use the release that made it`;
}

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
  const text = readFileSync(new URL("../../../sql/schema.sql", import.meta.url), "utf8");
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
  if (state.kind === "other") throw lasting("SCHEMA", state.problem);
  if (!state.mayCreate)
    throw lasting(
      "SCHEMA",
      `this user may not create schema ${schema}; a database administrator makes room by: CREATE SCHEMA ${schema} AUTHORIZATION ${connection.client.user}`,
    );
  await connection.query(doing, "BEGIN");
  // Even "IF NOT EXISTS" takes the right to create one.
  if (!state.exists) await connection.query(doing, `CREATE SCHEMA "${schema}"`);
  await connection.query(doing, (await readSchemaFile()).text);
  await connection.query(doing, "INSERT INTO schema_version VALUES ($1)", [SCHEMA_VERSION]);
  await connection.query(doing, "COMMIT");
  return true;
}

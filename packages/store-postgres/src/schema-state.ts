import type { AbortOptions } from "@quorate/ports";
import type { Pool } from "pg";
import { booleanOf, numberOf, textOf } from "./row.ts";
import { type Queries, withSession } from "./session.ts";

/** The version of `sql/schema.sql`. A release works with this one only. */
export const SCHEMA_VERSION = 2;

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

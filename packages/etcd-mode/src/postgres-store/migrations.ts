import { readFileSync } from "node:fs";
import { newerFormatMessage } from "@quorate/core";

/** The version that `sql/schema.sql` creates: that of release 0.1.0. */
export const BASE_VERSION = 4;

/**
 * The base schema, and then one script for each later version. Only ever append to this list.
 * Each path is spelled out, so that the bundler can embed the file.
 */
const SCRIPTS: readonly string[] = [
  readFileSync(new URL("../../../../sql/schema.sql", import.meta.url), "utf8"),
  readFileSync(new URL("../../../../sql/migrations/005-history.sql", import.meta.url), "utf8"),
  readFileSync(new URL("../../../../sql/migrations/006-wide-values.sql", import.meta.url), "utf8"),
  readFileSync(new URL("../../../../sql/migrations/007-frame-parts.sql", import.meta.url), "utf8"),
];

/**
 * Backward-compatible scripts, which still allow a rollback to an older release. Their version is
 * their count, separate from the schema's. Only ever append to this list. Each script must be
 * idempotent, and must add no table or column, because an older release could not restore those
 * from a backup.
 */
const ADDITIONS: readonly string[] = [
  readFileSync(new URL("../../../../sql/additions.sql", import.meta.url), "utf8"),
  readFileSync(new URL("../../../../sql/additions-2-reopening.sql", import.meta.url), "utf8"),
];

export const ADDITIONS_VERSION: number = ADDITIONS.length;

/**
 * Reads how many of the `ADDITIONS` scripts have been applied. Release 0.3.0 applied the first one
 * without recording that.
 */
export const READ_ADDITIONS_VERSION = `
  SELECT CASE WHEN to_regprocedure('vote_proof(text, text)') IS NULL THEN 0
    ELSE COALESCE(substring(col_description(attrelid, attnum) FROM '^additions ([0-9]+)$')::integer, 1)
  END AS version
  FROM pg_attribute WHERE attrelid = 'schema_version'::regclass AND attname = 'version'`;

/**
 * The SQL that applies the `ADDITIONS` scripts after the first `version`. Their new count is
 * recorded in a column comment, which backups do not restore.
 */
export function additionsFrom(version: number): string {
  const mark = `COMMENT ON COLUMN schema_version.version IS 'additions ${ADDITIONS_VERSION}';`;
  return [...ADDITIONS.slice(version), mark].join("\n");
}

/** The schema version that this release uses. */
export const SCHEMA_VERSION: number = BASE_VERSION + SCRIPTS.length - 1;

function scriptsThrough(version: number): readonly string[] {
  return SCRIPTS.slice(0, version - BASE_VERSION + 1);
}

/**
 * The SQL that builds a schema version in an empty schema, and the names of its tables. It does not
 * insert the row of `schema_version`.
 */
export function schemaAt(version: number): { text: string; tables: readonly string[] } {
  const text = scriptsThrough(version).join("\n");
  return { text, tables: text.match(/(?<=^CREATE TABLE )\w+/gm) ?? [] };
}

/**
 * The SQL that migrates a schema from `version` to the newest, and records the new version. Run it
 * in one transaction.
 */
export function migrationFrom(version: number): string {
  const scripts = SCRIPTS.slice(scriptsThrough(version).length);
  const mark = `UPDATE schema_version SET version = ${SCHEMA_VERSION}`;
  return [...scripts, additionsFrom(0), mark].join("\n");
}

/** Why this release refuses a schema or a backup of that version; null when it can migrate or use it. */
export function versionProblem(subject: string, version: number): string | null {
  if (version > SCHEMA_VERSION) return newerFormatMessage(subject, version, SCHEMA_VERSION);
  if (version >= BASE_VERSION) return null;
  return `${subject} has format version ${version}, and this release reads versions ${BASE_VERSION} to ${SCHEMA_VERSION}: run the older release that wrote it`;
}

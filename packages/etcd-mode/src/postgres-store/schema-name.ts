import { bytesToHex, type ClusterId, hash, utf8 } from "@quorate/core";
import { lasting } from "./store-error.ts";

/** The schema that is used if the caller specifies none. */
export const DEFAULT_SCHEMA = "quorate";

/** PostgreSQL silently truncates longer names, which could put two clusters into one schema. */
const IDENTIFIER_CHARS_MAX = 63;
const SCHEMA = /^[a-z_][a-z0-9_]{0,62}$/;

/**
 * The name of a cluster's schema: `quorate_` and the cluster id, with `-` replaced by `_`. This
 * lets several clusters share a database. A name that would be too long for PostgreSQL ends in a
 * hash of the id.
 */
export function schemaOf(clusterId: ClusterId): string {
  const name = `${DEFAULT_SCHEMA}_${clusterId.replaceAll("-", "_")}`;
  if (name.length <= IDENTIFIER_CHARS_MAX) return name;
  const digest = bytesToHex(hash(utf8(clusterId))).slice(0, 16);
  return `${name.slice(0, IDENTIFIER_CHARS_MAX - digest.length - 1)}_${digest}`;
}

/**
 * Refuses a schema name that would need quoting, because the name is interpolated into SQL
 * statements.
 * @throws StoreError SCHEMA
 */
export function checkSchemaName(schema: string): string {
  if (SCHEMA.test(schema) && !schema.startsWith("pg_")) return schema;
  throw lasting(
    "SCHEMA",
    `schema name must be a-z 0-9 _ and not begin with a digit or pg_, but got ${JSON.stringify(schema)}`,
  );
}

import { textOf } from "../row.ts";
import type { Queries } from "../session.ts";

/**
 * Maps each table that a migration adds to an existing table whose grants it inherits. The same
 * roles use both, so backups and the copying of history keep working.
 */
const GRANTED_LIKE: Readonly<Record<string, string>> = {
  absence: "node_reputation",
  frame_part: "vote_history",
  frame_part_archive: "vote_history_archive",
};

const GRANTEE = `CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END`;

/** The grants on the relation or function $1, each with its column if it has one. */
const GRANTS = `
  SELECT attname, acl.* FROM (
    SELECT NULL::name, COALESCE(relacl, acldefault('r', relowner)) FROM pg_class WHERE oid = $1
    UNION ALL SELECT attname, attacl FROM pg_attribute WHERE attrelid = $1 AND NOT attisdropped
    UNION ALL SELECT NULL, COALESCE(proacl, acldefault('f', proowner)) FROM pg_proc WHERE oid = $1
  ) AS lists (attname, list), aclexplode(list) AS acl`;

/** An SQL condition: whether row-level security on table $1 applies to the role `grantee`. */
const IS_LIMITED = `
  EXISTS (SELECT FROM pg_class WHERE oid = $1 AND relrowsecurity AND relowner <> grantee)
  AND NOT EXISTS (SELECT FROM pg_roles WHERE oid = grantee AND rolbypassrls)`;

/**
 * Builds the GRANT statements that copy an object's current grants to `target`.
 * @param target as it follows `ON` in a GRANT
 * @param columns the columns of `target`, if that is a different table. Grants on other columns are
 * then left out. So are grants that row-level security restricts, because `target` lacks that
 * policy
 */
export async function grantsLike(
  queries: Queries,
  oid: string,
  target: string,
  columns: readonly string[] | null = null,
): Promise<readonly string[]> {
  const rows = await queries.query(
    `reading the grants for ${target}`,
    `SELECT format('GRANT %s %s ON %s TO %s %s', privilege_type, '(' || quote_ident(attname) || ')',
       $2::text, ${GRANTEE}, CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END) AS statement
     FROM (${GRANTS}) AS grants
     WHERE $3::name[] IS NULL OR (COALESCE(attname = ANY ($3), true) AND NOT (${IS_LIMITED}))`,
    [oid, target, columns],
  );
  return rows.map((row) => textOf(row, "statement"));
}

/**
 * Revokes a recreated object's default privileges, so that it ends up with only its former grants.
 */
export async function revokeAll(queries: Queries, oid: string, target: string): Promise<void> {
  const doing = `resetting the grants on ${target}`;
  const grantees = `SELECT DISTINCT ${GRANTEE} AS grantee FROM (${GRANTS}) AS grants`;
  for (const row of await queries.query(doing, grantees, [oid]))
    await queries.query(doing, `REVOKE ALL ON ${target} FROM ${textOf(row, "grantee")}`);
}

/**
 * Gives a table that a migration added the owner and grants of its counterpart in `GRANTED_LIKE`.
 */
export async function shareNewTable(queries: Queries, table: string): Promise<void> {
  const doing = `giving table ${table} its owner and its grants`;
  // Casting the owner through regrole yields an identifier that is already quoted for SQL.
  const [older = {}] = await queries.query(
    doing,
    "SELECT oid::text, relowner::regrole::text AS owner FROM pg_class WHERE oid = $1::regclass",
    [GRANTED_LIKE[table] ?? "schema_version"],
  );
  // Copy the owner too. Otherwise an administrator who runs the migration would own the table, and
  // the usual user could not read it.
  await queries.query(doing, `ALTER TABLE ${table} OWNER TO ${textOf(older, "owner")}`);
  const columns = await queries.query(
    doing,
    "SELECT attname::text FROM pg_attribute WHERE attrelid = $1::regclass",
    [table],
  );
  const names = columns.map((row) => textOf(row, "attname"));
  for (const grant of await grantsLike(queries, textOf(older, "oid"), `TABLE ${table}`, names))
    await queries.query(doing, grant);
}

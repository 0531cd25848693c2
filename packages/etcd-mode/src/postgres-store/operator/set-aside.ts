import { textOf } from "../row.ts";
import type { Queries } from "../session.ts";
import type { Dependent } from "./dependents.ts";
import { grantsLike, revokeAll } from "./grants.ts";

/**
 * Queries for the statements that recreate object $1 under the name $2, with its owner and
 * comments.
 */
const DEFINITIONS: Readonly<Record<Dependent["kind"], string>> = {
  VIEW: `
    SELECT concat_ws(';',
      format('CREATE OR REPLACE VIEW %s %s AS %s', $2::text,
        'WITH (' || array_to_string(reloptions, ', ') || ')', pg_get_viewdef(oid)),
      format('ALTER VIEW %s OWNER TO %s', $2, relowner::regrole),
      format('COMMENT ON VIEW %s IS %L', $2, obj_description(oid, 'pg_class')),
      (SELECT string_agg(
          format('COMMENT ON COLUMN %s.%I IS %L', $2, attname, col_description(attrelid, attnum)), ';')
        FROM pg_attribute WHERE attrelid = pg_class.oid)) AS statements
    FROM pg_class WHERE oid = $1`,
  FUNCTION: `
    SELECT concat_ws(';', pg_get_functiondef(oid),
      format('ALTER FUNCTION %s OWNER TO %s', $2::text, proowner::regrole),
      format('COMMENT ON FUNCTION %s IS %L', $2, obj_description(oid, 'pg_proc'))) AS statements
    FROM pg_proc WHERE oid = $1`,
};

const OID_BY_NAME: Readonly<Record<Dependent["kind"], string>> = {
  VIEW: "SELECT $1::regclass::oid::text AS oid",
  FUNCTION: "SELECT $1::regprocedure::oid::text AS oid",
};

const targetOf = ({ kind, name }: Dependent): string =>
  `${kind === "VIEW" ? "TABLE" : kind} ${name}`;

/**
 * Drops views and functions, calls `change`, and recreates them with their owners, options,
 * comments and grants. None of them is executed. Call it within a transaction.
 * @param dependents each listed after its dependencies
 */
export async function whileSetAside(
  queries: Queries,
  dependents: readonly Dependent[],
  change: () => Promise<unknown>,
): Promise<void> {
  const saved = [];
  for (const dependent of dependents) {
    const { kind, oid, name } = dependent;
    const [row = {}] = await queries.query(`reading ${name}`, DEFINITIONS[kind], [oid, name]);
    const grants = await grantsLike(queries, oid, targetOf(dependent));
    saved.push({ dependent, definition: textOf(row, "statements"), grants });
  }
  for (const { kind, name, isOurs } of dependents.toReversed())
    if (!isOurs) await queries.query(`setting ${name} aside`, `DROP ${kind} ${name}`);

  await change();

  // A function's body may refer to a view that is recreated later.
  await queries.query("recreating functions", "SET LOCAL check_function_bodies = off");
  for (const { dependent, definition, grants } of saved) {
    const { kind, name } = dependent;
    const doing = `recreating ${name} (if that fails, drop it and start again)`;
    await queries.query(doing, definition);
    const [row = {}] = await queries.query(doing, OID_BY_NAME[kind], [name]);
    await revokeAll(queries, textOf(row, "oid"), targetOf(dependent));
    await queries.query(doing, grants.join(";"));
  }
}

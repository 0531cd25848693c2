import { booleanOf, textOf } from "../row.ts";
import type { Queries } from "../session.ts";

/**
 * The schema version whose migration widens every `value` column, and therefore recreates Quorate's
 * two views.
 */
const WIDENING_VERSION = 6;

/** An object that PostgreSQL's catalog ties to a column whose type a migration changes. */
export interface Dependent {
  readonly kind: "VIEW" | "FUNCTION";
  readonly oid: string;
  /** The object's name as SQL, including a function's argument types. */
  readonly name: string;
  /** True for Quorate's own views, which the migration script drops itself. */
  readonly isOurs: boolean;
}

export interface Dependents {
  /** Objects that can be dropped and recreated, each listed after its dependencies. */
  readonly movable: readonly Dependent[];
  /** One sentence, with the remedy, for each object that can't be recreated. */
  readonly obstacles: readonly string[];
}

const OURS = `
  widened AS (
    SELECT attrelid, attnum, reltype FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid
    WHERE attname = 'value' AND attrelid = ANY ('{tombstone,submission,submission_archive,vote_history,
      vote_history_archive,transaction_history,ledger_due}'::regclass[])
  ), our_views AS (
    SELECT unnest('{blockchain_submissions,blockchain_submissions_archive}'::regclass[])::oid AS oid
  )`;

// Finds the objects that depend on the changed columns, recursively. PostgreSQL's catalog lists a
// view's _RETURN rule, row type and array type as separate objects, so `links` maps all three to
// the view itself.
const DEPENDENTS = `
  WITH RECURSIVE ${OURS}, links AS (
    SELECT CASE WHEN r.oid IS NULL THEN classid ELSE 'pg_class'::regclass::oid END AS class,
      COALESCE(r.ev_class, objid) AS id,
      CASE WHEN c.oid IS NULL THEN refclassid ELSE 'pg_class'::regclass::oid END AS used_class,
      COALESCE(c.oid, refobjid) AS used, refobjsubid AS used_column, c.oid IS NOT NULL AS uses_rows
    FROM pg_depend
    LEFT JOIN pg_rewrite r ON classid = 'pg_rewrite'::regclass AND r.oid = objid AND rulename = '_RETURN'
    LEFT JOIN pg_type t ON refclassid = 'pg_type'::regclass AND t.oid = refobjid
    LEFT JOIN pg_type element ON element.oid = t.typelem
    LEFT JOIN pg_class c ON c.oid = COALESCE(element.typrelid, t.typrelid)
    WHERE deptype IN ('n', 'a')
  ), reached (class, id, depth) AS (
    SELECT class, id, 1 FROM links JOIN widened ON used = attrelid
    LEFT JOIN pg_class user_of ON class = 'pg_class'::regclass AND user_of.oid = id
    WHERE used_class = 'pg_class'::regclass AND CASE
      WHEN uses_rows THEN relkind IN ('r', 'p', 'm')
      -- PostgreSQL itself rebuilds indexes, constraints, statistics and the column's own default.
      WHEN class IN ('pg_constraint'::regclass, 'pg_statistic_ext'::regclass) OR relkind = 'i' THEN false
      WHEN class = 'pg_attrdef'::regclass THEN used_column = attnum
        AND (SELECT adnum FROM pg_attrdef WHERE oid = id) <> attnum
      ELSE used_column = attnum END
    UNION
    SELECT links.class, links.id, depth + 1
    FROM reached JOIN links ON used_class = reached.class AND used = reached.id
    -- The bound ends a circle of views.
    WHERE links.id <> reached.id AND depth < 100 AND (reached.class = 'pg_proc'::regclass
      OR EXISTS (SELECT FROM pg_class WHERE oid = reached.id AND relkind = 'v'))
  ), migrator AS (
    SELECT oid, rolsuper FROM pg_roles WHERE rolname = (
      SELECT CASE WHEN pg_has_role(relowner, 'USAGE') THEN current_user ELSE pg_get_userbyid(relowner) END
      FROM pg_class WHERE oid = 'schema_version'::regclass)
  )
  SELECT id::text AS oid, (pg_identify_object(class, id, 0)).type,
    (pg_identify_object(class, id, 0)).identity AS name, id IN (TABLE our_views) AS is_ours,
    COALESCE(owner::regrole::text, '') AS owner,
    COALESCE(rolsuper OR (pg_has_role(migrator.oid, owner, 'USAGE')
      AND has_schema_privilege(owner, namespace, 'CREATE')), false) AS may_recreate
  FROM (SELECT class, id, max(depth) AS depth FROM reached GROUP BY class, id) AS found
  CROSS JOIN migrator
  LEFT JOIN LATERAL (
    SELECT relowner, relnamespace FROM pg_class WHERE class = tableoid AND oid = id
    UNION ALL SELECT proowner, pronamespace FROM pg_proc WHERE class = tableoid AND oid = id
  ) AS place (owner, namespace) ON true
  ORDER BY depth, name`;

// Finds PL/pgSQL functions that would break when the `value` columns are widened, since RETURN
// QUERY needs exactly the declared types. The catalog does not record what a function body reads,
// so this is a heuristic: the function returns a u64, names a widened table, and mentions `value`
// or `*`.
const STRICT_FUNCTIONS = `
  WITH ${OURS}
  SELECT (pg_identify_object(p.tableoid, p.oid, 0)).identity AS name
  FROM pg_proc p JOIN pg_language l ON l.oid = prolang
  WHERE lanname = 'plpgsql' AND prosrc ~* 'return\\s+query' AND prosrc ~* '\\mvalue\\M|[\\s.]\\*'
    AND EXISTS (
      SELECT FROM pg_class WHERE oid IN (SELECT attrelid FROM widened UNION TABLE our_views)
        AND prosrc ~* ('\\m' || relname || '\\M'))
    AND 'u64'::regtype IN (
      SELECT prorettype
      UNION SELECT type FROM unnest(proallargtypes, proargmodes) AS arg (type, mode) WHERE mode <> 'i'
      UNION SELECT atttypid FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
        WHERE reltype = prorettype AND relkind <> 'v' AND c.oid NOT IN (SELECT attrelid FROM widened))
  ORDER BY name`;

const KINDS: Readonly<Record<string, Dependent["kind"]>> = { view: "VIEW", function: "FUNCTION" };

/**
 * Finds the objects that depend on columns that a migration from this version changes. Read-only.
 */
export async function readDependents(queries: Queries, fromVersion: number): Promise<Dependents> {
  const movable: Dependent[] = [];
  const obstacles: string[] = [];
  if (fromVersion >= WIDENING_VERSION) return { movable, obstacles };
  const doing = "looking for the operator's own objects";
  for (const row of await queries.query(doing, DEPENDENTS)) {
    const type = textOf(row, "type");
    const name = textOf(row, "name");
    const kind = KINDS[type];
    const isOurs = booleanOf(row, "is_ours");
    if (kind === undefined)
      obstacles.push(
        `${type} ${name} depends on a column named "value", whose type changes: drop it, and create it again after the migration`,
      );
    else if (isOurs || booleanOf(row, "may_recreate"))
      movable.push({ kind, oid: textOf(row, "oid"), name, isOurs });
    else
      obstacles.push(
        `${type} ${name} must be recreated, which this user may not do for its owner ${textOf(row, "owner")}: migrate as a superuser, or drop it and create it again afterwards`,
      );
  }
  for (const row of await queries.query(doing, STRICT_FUNCTIONS))
    obstacles.push(
      `function ${textOf(row, "name")} seems to return a column value as u64, which would fail: declare it as numeric and cast value::numeric, or drop it and create it again with u256 afterwards`,
    );
  return { movable, obstacles };
}

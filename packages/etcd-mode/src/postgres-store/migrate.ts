import { LogPace, precharterMessage } from "@quorate/core";
import type { AbortOptions, Logger, StoreError } from "@quorate/core/ports";
import { Pool } from "pg";
import { type TaskParameters, withConnection } from "./connect/one-connection.ts";
import {
  ADDITIONS_VERSION,
  additionsFrom,
  migrationFrom,
  READ_ADDITIONS_VERSION,
  SCHEMA_VERSION,
  schemaAt,
  versionProblem,
} from "./migrations.ts";
import { readDependents } from "./operator/dependents.ts";
import { shareNewTable } from "./operator/grants.ts";
import { whileSetAside } from "./operator/set-aside.ts";
import { booleanOf, numberOf, textOf } from "./row.ts";
import {
  beginWithSchemaLock,
  isSchemaChanging,
  SCHEMA_LOCK_TIMEOUT_MS,
  schemaLockKey,
} from "./schema-lock.ts";
import { DEFAULT_SCHEMA } from "./schema-name.ts";
import { type Queries, type Session, withSession } from "./session.ts";
import { lasting, toStoreError } from "./store-error.ts";

/**
 * The database user must be allowed to create the schema or, if the schema exists, to create tables
 * in it.
 */
export interface MigrateParameters extends Omit<TaskParameters, "schema"> {
  /** The cluster's schema, see `schemaOf`. Default `quorate`. */
  readonly schema?: string;
  readonly logger: Logger;
  /**
   * Called before an older schema is migrated. It should reject while a running process still needs
   * the old version.
   */
  readonly beforeMigrating?: () => Promise<void>;
}

/**
 * The lock timeout for optional, backward-compatible schema additions. It is short, because a
 * running submitter's writes would queue behind the lock request.
 */
const ADDITIONS_LOCK_TIMEOUT_MS = 1_000;

export type SchemaState =
  | { readonly kind: "current" }
  /** `mayCreate`: whether this user may create the schema, or tables in it where it exists. */
  | { readonly kind: "missing"; readonly exists: boolean; readonly mayCreate: boolean }
  | {
      readonly kind: "older";
      readonly version: number;
      /** Whether this user owns the tables, which a migration requires. */
      readonly mayMigrate: boolean;
      /**
       * Database objects that the operator has added and that block the migration, each with
       * advice.
       */
      readonly obstacles?: readonly string[];
    }
  | { readonly kind: "other"; readonly problem: string };

// Reads the schema's state. The schema's name is taken from the session's search path.
const FACTS = `
  SELECT name, to_regclass('schema_version') IS NOT NULL AS has_version,
    to_regclass('schema_migration') IS NOT NULL AND to_regtype('u64') IS NOT NULL AS is_precharter,
    to_regnamespace(name) IS NOT NULL AS there,
    CASE WHEN to_regnamespace(name) IS NULL
      THEN has_database_privilege(current_database(), 'CREATE')
      ELSE has_schema_privilege(name, 'CREATE') END AS may_create,
    (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class
      WHERE oid = to_regclass('schema_version')) AS is_owner
  FROM current_setting('search_path') AS name`;

/**
 * Reads whether the pool's schema has the tables of this release. Changes nothing.
 * @throws StoreError UNAVAILABLE, TIMEOUT, REFUSED
 */
export function schemaState(pool: Pool, options: AbortOptions = {}): Promise<SchemaState> {
  return withSession(pool, options, async (session) => {
    const state = await readSchemaState(session);
    if (state.kind !== "older") return state;
    const { obstacles } = await readDependents(session, state.version);
    return obstacles.length === 0 ? state : { ...state, obstacles };
  });
}

export async function readSchemaState(queries: Queries): Promise<SchemaState> {
  const doing = "reading the schema's version";
  const [facts = {}] = await queries.query(doing, FACTS);
  if (booleanOf(facts, "is_precharter") && !booleanOf(facts, "has_version"))
    return { kind: "other", problem: precharterMessage(`schema ${textOf(facts, "name")}`) };
  if (!booleanOf(facts, "has_version"))
    return {
      kind: "missing",
      exists: booleanOf(facts, "there"),
      mayCreate: booleanOf(facts, "may_create"),
    };
  const [row = {}] = await queries.query(doing, "SELECT version FROM schema_version");
  const version = numberOf(row, "version");
  const problem = versionProblem(`schema ${textOf(facts, "name")}`, version);
  if (problem !== null) return { kind: "other", problem };
  if (version === SCHEMA_VERSION) return { kind: "current" };
  return { kind: "older", version, mayMigrate: booleanOf(facts, "is_owner") };
}

/**
 * Creates the schema, or migrates an older one. Either is one transaction, so a process that is
 * killed leaves the schema as it was. Any number of processes may call this at once: one does the
 * work and the others wait for it. A schema that is up to date needs no lock.
 * @returns whether this call created it
 * @throws StoreError SCHEMA when it is newer, or this user may not change it; UNAVAILABLE, TIMEOUT.
 */
export async function migrate(parameters: MigrateParameters): Promise<boolean> {
  const { schema = DEFAULT_SCHEMA, logger } = parameters;
  const pace = new LogPace();
  const onWait = (cause: StoreError): void => {
    parameters.onWait?.(cause);
    if (pace.isDue("waiting", performance.now()))
      logger.warn("waiting to check or change the schema", { schema, reason: cause.message });
  };
  const where = { ...parameters, schema, onWait };
  const task = async (connection: Session): Promise<boolean> => {
    // Ask in this order, so that a change that commits in between is seen.
    const isChanging = await isSchemaChanging(connection, schema);
    let state = await readSchemaState(connection);
    if (isChanging || state.kind === "older" || state.kind === "missing") {
      await beginWithSchemaLock(connection, schema);
      state = await readSchemaState(connection);
      if (state.kind === "current") await connection.query("releasing the schema's lock", "COMMIT");
    }
    if (state.kind === "other") throw lasting("SCHEMA", state.problem);
    if (state.kind === "older") await migrateOlder(connection, state, where);
    if (state.kind === "missing") await create(connection, state, where);
    if (state.kind === "current") await addWhatLacks(connection, where);
    return state.kind === "missing";
  };
  // After a failure, closing the connection rolls back and releases the lock.
  const options = { applicationName: "quorate-migrate", lockTimeoutMs: SCHEMA_LOCK_TIMEOUT_MS };
  return await withConnection(where, task, options);
}

/** Runs in the transaction of `beginWithSchemaLock`, and commits it. */
async function migrateOlder(
  connection: Session,
  { version, mayMigrate }: Extract<SchemaState, { kind: "older" }>,
  { schema, logger, beforeMigrating }: MigrateParameters,
): Promise<void> {
  const doing = `migrating schema ${schema} from version ${version} to ${SCHEMA_VERSION}`;
  if (!mayMigrate)
    throw lasting(
      "SCHEMA",
      `${doing} needs the owner of its tables: start the submitter once with that user in postgres.url, then run sql/grants.sql again`,
    );
  // Check this before waiting for older submitters, so that the operator learns of obstacles
  // without stopping them.
  const { movable, obstacles } = await readDependents(connection, version);
  if (obstacles.length > 0)
    throw lasting("SCHEMA", `${doing} has not begun, because ${obstacles.join("; and ")}`);
  await beforeMigrating?.();
  logger.info("migrating the schema", { schema, from: version, to: SCHEMA_VERSION });
  const sessions = await sessionsUsingSchema(connection);
  if (sessions.length > 0)
    logger.warn(
      "the migration may wait for other PostgreSQL sessions: let them finish, or end them",
      { schema, sessions },
    );
  await whileSetAside(connection, movable, () => connection.query(doing, migrationFrom(version)));
  const before = schemaAt(version).tables;
  for (const table of schemaAt(SCHEMA_VERSION).tables.filter((name) => !before.includes(name)))
    await shareNewTable(connection, table);
  await connection.query(doing, "COMMIT");
  logger.info("schema migrated", { schema, version: SCHEMA_VERSION });
}

/**
 * The pid and program of every other session that holds a lock in the schema, such as a running
 * dump.
 */
async function sessionsUsingSchema(queries: Queries): Promise<readonly string[]> {
  const doing = "looking for other sessions";
  await queries.query(doing, "SAVEPOINT looking");
  const rows = await queries
    .query(
      doing,
      `SELECT DISTINCT format('%s (%s)', pid, application_name) AS session
     FROM pg_locks JOIN pg_stat_activity USING (pid) JOIN pg_class ON pg_class.oid = relation
     WHERE datname = current_database() AND pid <> pg_backend_pid()
       AND relnamespace = to_regnamespace(current_setting('search_path'))`,
    )
    .catch(() => {
      // Ignore the error. Hardened servers hide these catalog views, and the migration works
      // without them.
      return [];
    });
  await queries.query(doing, "ROLLBACK TO looking; RELEASE looking");
  return rows.map((row) => textOf(row, "session"));
}

/**
 * Applies the optional, backward-compatible scripts that the schema lacks. If that fails, it logs a
 * warning and start-up continues.
 */
async function addWhatLacks(
  queries: Queries,
  { schema, logger }: MigrateParameters & TaskParameters,
): Promise<void> {
  const doing = `applying the additions to schema ${schema}`;
  const readVersion = async (): Promise<number> => {
    const [row = {}] = await queries.query(doing, READ_ADDITIONS_VERSION);
    return numberOf(row, "version");
  };
  const found = await readVersion();
  if (found >= ADDITIONS_VERSION) return;
  try {
    const timeout = `SET LOCAL lock_timeout = ${ADDITIONS_LOCK_TIMEOUT_MS}`;
    await queries.query(
      doing,
      `BEGIN; ${timeout}; SELECT pg_advisory_xact_lock(${schemaLockKey(schema)})`,
    );
    // Another process may have applied them in the meantime, or those of a newer release.
    const version = await readVersion();
    if (version >= ADDITIONS_VERSION) return;
    await queries.query(doing, `${additionsFrom(version)} COMMIT`);
    logger.info("the additions to the schema were applied", { schema, version: ADDITIONS_VERSION });
  } catch (error) {
    logger.warn(
      "the schema lacks additions: start a submitter once as the owner of the tables, while no pg_dump is running",
      { schema, version: found, error: toStoreError(error, doing).message },
    );
  }
}

/** Runs in the transaction of `beginWithSchemaLock`, and commits it. */
async function create(
  connection: Session,
  state: Extract<SchemaState, { kind: "missing" }>,
  { schema, logger }: MigrateParameters,
): Promise<void> {
  const doing = `creating schema ${schema}`;
  if (!state.mayCreate)
    throw lasting(
      "SCHEMA",
      `this user may not create schema ${schema}; ask a database administrator to run: CREATE SCHEMA ${schema} AUTHORIZATION ${connection.client.user}`,
    );
  // Even `CREATE SCHEMA IF NOT EXISTS` needs the right to create a schema, so skip it if the schema
  // exists.
  if (!state.exists) await connection.query(doing, `CREATE SCHEMA "${schema}"`);
  await connection.query(doing, schemaAt(SCHEMA_VERSION).text);
  await connection.query(doing, additionsFrom(0));
  await connection.query(doing, "INSERT INTO schema_version VALUES ($1)", [SCHEMA_VERSION]);
  await connection.query(doing, "COMMIT");
  logger.info("schema created", { schema, version: SCHEMA_VERSION });
}

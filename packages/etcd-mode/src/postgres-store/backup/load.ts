import { text } from "node:stream/consumers";
import { escapeLiteral } from "pg";
import { SILENCE_MS_MAX, withConnection } from "../connect/one-connection.ts";
import { settingsStatement } from "../connect/session-settings.ts";
import { migrationFrom, schemaAt, versionProblem } from "../migrations.ts";
import { numberOf } from "../row.ts";
import { beginWithSchemaLock, SCHEMA_LOCK_TIMEOUT_MS, schemaLockKey } from "../schema-lock.ts";
import { checkSchemaName } from "../schema-name.ts";
import type { Queries } from "../session.ts";
import { lasting, refused } from "../store-error.ts";
import {
  KEEPALIVE_ARGUMENT,
  outputOf,
  type ProgramParameters,
  requireProgram,
  withLibpqEnvironment,
} from "./client-programs.ts";
import type { DumpFacts } from "./dump.ts";

export interface LoadParameters extends ProgramParameters {
  /** The file that `dumpPostgres` wrote. `facts` is what that call returned. */
  readonly archive: string;
  readonly facts: DumpFacts;
  /**
   * Describes this restore. It replaces the stored etcd cluster id, so the submitter copies etcd's
   * changes into the history again, and quotes this text when it logs why.
   */
  readonly reason: string;
  /**
   * The new name for an existing schema that is not empty. If null, the restore refuses to touch
   * such a schema.
   */
  readonly keepAs: string | null;
}

/** The SQL statements to run before and after pg_restore's script. */
interface Steps {
  readonly before: readonly string[];
  readonly after: readonly string[];
  readonly keptAs: string | null;
}

/**
 * Added to each sending account's fencing token (leader epoch) at a restore, to lock out leaders
 * that were elected after the backup. It covers one election per second for ten days.
 */
const EPOCHS_SKIPPED = 1_000_000;

/**
 * When a dump is restored under another schema name, an existing schema with the dump's name is
 * temporarily renamed to this. The name exists only within the restore's transaction.
 */
const PARKED = "quorate_parked_by_restore";

/**
 * Settings in pg_restore's script that are blanked out, because `settingsStatement` sets them.
 * Servers before 17 reject the first. The second would let a silent restore keep its locks.
 */
const UNWANTED_SETTINGS: readonly string[] = [
  "SET transaction_timeout = 0;",
  "SET idle_in_transaction_session_timeout = 0;",
];

/**
 * Restores a dump. One transaction renames the old schema, creates the dump's schema version, loads
 * the rows, verifies their counts, migrates them and fences all leaders. So other sessions see
 * either the old schema or the complete new one, even after a failure or a crash.
 *
 * psql runs that transaction, because pg_restore can't add statements to its own.
 * @returns the new name of the previous schema, or null
 * @throws StoreError SCHEMA, REFUSED, UNAVAILABLE, TIMEOUT
 */
export async function loadPostgres(parameters: LoadParameters): Promise<string | null> {
  const { schema, facts, overrideReadOnly, signal } = parameters;
  const problem = versionProblem(`the backup ${parameters.archive}`, facts.schemaVersion);
  if (problem !== null) throw lasting("SCHEMA", problem);
  return await withConnection(
    parameters,
    (connection) =>
      withLibpqEnvironment(connection, parameters, async (env) => {
        for (const program of ["pg_restore", "psql"] as const)
          await requireProgram(program, facts.pgDumpMajor, { env, signal });
        // Wait for the lock here first, because psql's error would not name its holder.
        await beginWithSchemaLock(connection, schema);
        const { before, after, keptAs } = await planRoom(connection, parameters);
        await connection.query("releasing the schema's lock", "COMMIT");
        const { text: definitions, tables } = schemaAt(facts.schemaVersion);
        const triggers = (state: "DISABLE" | "ENABLE"): string[] =>
          tables.map((name) => `ALTER TABLE ${name} ${state} TRIGGER USER`);
        // COMMIT is the last line. With --single-transaction psql would commit a script that was cut off.
        async function* script(): AsyncGenerator<string | Uint8Array> {
          yield sql([
            settingsStatement(schema, {
              statementTimeoutMs: 0,
              lockTimeoutMs: SCHEMA_LOCK_TIMEOUT_MS,
              idleInTransactionTimeoutMs: parameters.silenceMsMax ?? SILENCE_MS_MAX,
              overrideReadOnly,
            }),
            "BEGIN",
            `SELECT pg_advisory_xact_lock(${schemaLockKey(schema)})`,
            ...before,
            `SET search_path TO "${facts.schema}"`,
            definitions,
            // Disable triggers during the restore. They enforce state transitions, so they would
            // reject rows that are inserted in a final state.
            ...triggers("DISABLE"),
            // Empty the tables first. Some are created with an initial row, which the dump contains
            // too.
            ...tables.map((name) => `DELETE FROM ${name}`),
          ]);
          yield* restoreScript({ ...parameters, env });
          yield sql([
            ...after,
            `SET search_path TO "${schema}"`,
            ...triggers("ENABLE"),
            ...tables.map((name) => verifyRows(name, facts)),
            migrationFrom(facts.schemaVersion),
            ...markRestored(parameters.reason),
            "COMMIT",
          ]);
        }
        const args = [
          "--no-psqlrc",
          "--no-password",
          "--quiet",
          "--set=ON_ERROR_STOP=1",
          KEEPALIVE_ARGUMENT,
        ];
        await text(outputOf("psql", args, { env, signal, input: script() }));
        return keptAs;
      }),
    { lockTimeoutMs: SCHEMA_LOCK_TIMEOUT_MS },
  );
}

/** The dump's rows and the values of its sequences, as SQL. */
async function* restoreScript(parameters: LoadParameters): AsyncGenerator<Uint8Array> {
  const { archive, facts, env, signal } = parameters;
  const args = ["--data-only", `--schema=${facts.schema}`, "--file=-", archive];
  let isFirst = true;
  for await (const chunk of outputOf("pg_restore", args, { env, signal })) {
    // Without `\restrict`, psql would run a backslash command that is injected through a name in
    // the dump.
    if (isFirst && !chunk.includes("\n\\restrict "))
      throw refused("pg_restore lacks the fix for CVE-2025-8714: install its newest minor release");
    for (const unwanted of isFirst ? UNWANTED_SETTINGS : []) {
      const at = chunk.indexOf(`\n${unwanted}\n`);
      if (at !== -1) chunk.fill(" ", at + 1, at + 1 + unwanted.length);
    }
    yield chunk;
    isFirst = false;
  }
}

/**
 * Plans the statements that make room for the restored schema. pg_restore's script uses the dump's
 * schema name, so the rows are restored under that name, and the schema is then renamed.
 */
async function planRoom(queries: Queries, parameters: LoadParameters): Promise<Steps> {
  const { schema, keepAs } = parameters;
  const source = checkSchemaName(parameters.facts.schema);
  const objects = await countObjects(queries, schema);
  const isTaken = objects !== null && objects > 0;
  if (isTaken && keepAs === null)
    throw refused(
      `schema ${schema} holds ${objects} objects; restore into an empty schema, or use --replace to set the existing one aside`,
    );
  const keptAs = isTaken ? keepAs : null;
  const aside = keptAs === null ? [] : [rename(schema, keptAs)];
  const create = `CREATE SCHEMA "${source}"`;
  // Reuse an empty schema, because its owner may lack the right to create one.
  if (source === schema)
    return { before: objects === 0 ? [] : [...aside, create], after: [], keptAs };
  const isInTheWay = (await countObjects(queries, source)) !== null;
  return {
    before: [
      ...(objects === 0 ? [`DROP SCHEMA "${schema}"`] : aside),
      ...(isInTheWay ? [rename(source, PARKED)] : []),
      create,
    ],
    after: [
      rename(source, schema),
      tieFunctionsTo(schema),
      ...(isInTheWay ? [rename(PARKED, source)] : []),
    ],
    keptAs,
  };
}

/**
 * Counts a schema's objects, or returns null if it does not exist. Functions and operators count
 * too, because a restore could execute them.
 */
async function countObjects(queries: Queries, schema: string): Promise<number | null> {
  const [row] = await queries.query(
    "inspecting the schema",
    `SELECT (
       SELECT count(*) FROM pg_depend
       WHERE refclassid = 'pg_namespace'::regclass AND refobjid = n.oid AND deptype = 'n'
     ) AS objects
     FROM pg_namespace n WHERE nspname = $1`,
    [schema],
  );
  return row === undefined ? null : numberOf(row, "objects");
}

function rename(from: string, to: string): string {
  return `ALTER SCHEMA "${from}" RENAME TO "${to}"`;
}

/**
 * Points the functions' search_path at the new schema name. It is stored as text, so a rename does
 * not update it.
 */
function tieFunctionsTo(schema: string): string {
  return `DO $$ DECLARE f regprocedure; BEGIN
    FOR f IN SELECT oid FROM pg_proc
      WHERE pronamespace = '"${schema}"'::regnamespace AND proconfig IS NOT NULL
    LOOP EXECUTE format('ALTER FUNCTION %s SET search_path TO "${schema}"', f); END LOOP;
  END $$`;
}

function verifyRows(name: string, { tables }: DumpFacts): string {
  const rows = tables.find((table) => table.name === name)?.rows ?? 0;
  const problem = escapeLiteral(`${name} does not have the ${rows} rows that the manifest names`);
  return `DO ${escapeLiteral(`BEGIN
    IF (SELECT count(*) FROM ${name}) <> ${rows} THEN
      RAISE EXCEPTION USING MESSAGE = ${problem};
    END IF;
  END`)}`;
}

function markRestored(reason: string): readonly string[] {
  return [
    // Advance the fencing tokens, because a leader that was elected after the backup may still be
    // running, with a token that this database would otherwise issue again.
    `UPDATE sender SET epoch = epoch + ${EPOCHS_SKIPPED}`,
    // Replace the stored etcd cluster id with a text that matches no cluster, so that the submitter
    // copies etcd's changes into the history again.
    `UPDATE projector_position SET lineage_id = ${escapeLiteral(reason)}`,
  ];
}

function sql(statements: readonly string[]): string {
  return statements.map((statement) => `${statement};\n`).join("");
}

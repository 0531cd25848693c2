import { withConnection } from "../connect/one-connection.ts";
import { connectionPlan } from "../connect/server.ts";
import { readSchemaState } from "../migrate.ts";
import { SCHEMA_VERSION, schemaAt } from "../migrations.ts";
import { booleanOf, numberOf, textOf, textOrNull } from "../row.ts";
import type { Queries } from "../session.ts";
import { lasting } from "../store-error.ts";
import {
  KEEPALIVE_ARGUMENT,
  outputOf,
  type ProgramParameters,
  requireProgram,
  withLibpqEnvironment,
} from "./client-programs.ts";

/** A summary of a dump's content, read in the same database snapshot as the dump. */
export interface DumpFacts {
  readonly schema: string;
  readonly schemaVersion: number;
  readonly serverVersion: string;
  /** The major version of the pg_dump that made the dump. An older pg_restore can't read it. */
  readonly pgDumpMajor: number;
  readonly tables: readonly { readonly name: string; readonly rows: number }[];
  readonly senders: Awaited<ReturnType<typeof readSenders>>;
  /**
   * The last etcd revision that was copied to the history, including the offset from earlier etcd
   * restores. Null if nothing was copied yet.
   */
  readonly projectorPosition: string | null;
}

const BEGIN = "BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ READ ONLY";

const SNAPSHOT = `
  SELECT pg_export_snapshot() AS snapshot, current_setting('server_version') AS version,
    current_setting('server_version_num')::int / 10000 AS major,
    (SELECT revision::text FROM projector_position) AS position`;

const SENDERS = `
  SELECT chain_id::text AS chain_id, '0x' || encode(address, 'hex') AS address,
    next_nonce::text AS next_nonce, epoch::text AS epoch, frozen
  FROM sender ORDER BY chain_id, address`;

/**
 * Dumps a consistent snapshot of the schema's rows in pg_dump's custom format, without blocking
 * writers. Definitions are not dumped, because anyone who can write to the database could plant
 * code that a restore would run.
 * @param write stores the archive. Its input stream fails if pg_dump fails
 * @throws StoreError SCHEMA if the schema is missing or of an unknown version; UNAVAILABLE,
 * TIMEOUT, REFUSED
 */
export async function dumpPostgres<T>(
  parameters: ProgramParameters,
  write: (archive: AsyncIterable<Uint8Array>) => Promise<T>,
): Promise<DumpFacts & T> {
  const { schema, signal } = parameters;
  // A dump only reads, so a single read-only server is fine. With several hosts, a read-only server
  // is the old primary after a failover, and its rows are stale.
  const isOnlyServer = connectionPlan(parameters).hosts.length === 1;
  const overrideReadOnly = isOnlyServer || parameters.overrideReadOnly;
  return await withConnection({ ...parameters, overrideReadOnly }, async (connection) => {
    // pg_dump uses this transaction's snapshot, so the transaction stays open until the connection
    // closes.
    await connection.query("beginning the backup", BEGIN);
    const state = await readSchemaState(connection);
    if (state.kind === "other") throw lasting("SCHEMA", state.problem);
    if (state.kind === "missing") throw lasting("SCHEMA", `there is no schema ${schema}`);
    const schemaVersion = state.kind === "older" ? state.version : SCHEMA_VERSION;
    const [row = {}] = await connection.query("exporting the snapshot", SNAPSHOT);
    return await withLibpqEnvironment(connection, parameters, async (env) => {
      const facts: DumpFacts = {
        schema,
        schemaVersion,
        serverVersion: textOf(row, "version"),
        pgDumpMajor: await requireProgram("pg_dump", numberOf(row, "major"), { env, signal }),
        tables: await countRows(connection, schemaVersion),
        senders: await readSenders(connection),
        projectorPosition: textOrNull(row, "position"),
      };
      const args = [
        "--format=custom",
        "--data-only",
        "--strict-names",
        ...facts.tables.map(({ name }) => `--table=${schema}.${name}`),
        `--snapshot=${textOf(row, "snapshot")}`,
        "--lock-wait-timeout=10000",
        "--no-password",
        KEEPALIVE_ARGUMENT,
      ];
      return { ...facts, ...(await write(outputOf("pg_dump", args, { env, signal }))) };
    });
  });
}

async function countRows(queries: Queries, version: number): Promise<DumpFacts["tables"]> {
  const tables = [];
  for (const name of schemaAt(version).tables) {
    const count = `SELECT count(*) AS rows FROM ${name}`;
    const [row = {}] = await queries.query(`counting ${name}`, count);
    tables.push({ name, rows: numberOf(row, "rows") });
  }
  return tables;
}

/** Reads the state of the accounts that send chain transactions, as of the backup's snapshot. */
async function readSenders(queries: Queries) {
  const rows = await queries.query("reading the senders", SENDERS);
  return rows.map((row) => ({
    chainId: textOf(row, "chain_id"),
    address: textOf(row, "address"),
    nextNonce: textOf(row, "next_nonce"),
    epoch: textOf(row, "epoch"),
    frozen: booleanOf(row, "frozen"),
  }));
}

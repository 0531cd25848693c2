import { StoreError } from "@quorate/core/ports";
import type { ClientBase } from "pg";
import { schemaLockHolder } from "../schema-lock.ts";

// These queries need no privilege, and no setting of the session. PostgreSQL shows the state of
// another role's session only to members of pg_read_all_stats, but its pid and program to all.

/** A commit or a transaction that is younger than this is ordinary work. */
const LONG = "interval '2 seconds'";
const SESSIONS_NAMED_MAX = 3;

const REPLICAS = `
  SELECT pg_catalog.current_setting('synchronous_standby_names') AS wanted,
    (SELECT pg_catalog.string_agg(application_name, ', ') FROM pg_catalog.pg_stat_replication) AS connected,
    pg_catalog.count(*)::int AS commits,
    extract(epoch FROM pg_catalog.now() - pg_catalog.min(query_start))::int AS seconds
  FROM pg_catalog.pg_stat_activity
  WHERE wait_event = 'SyncRep' AND query_start < pg_catalog.now() - ${LONG}`;

/** The server's synchronous replication. */
export interface Replicas {
  /** The value of `synchronous_standby_names`. Empty if commits wait for no replica. */
  readonly wanted: string;
  /** The names of the connected replicas, or null if there is none. */
  readonly connected: string | null;
  /** How many commits have been waiting for long. */
  readonly commits: number;
  /** The age of the oldest of them. */
  readonly seconds: number | null;
}

export async function readReplicas(client: ClientBase): Promise<Replicas | null> {
  return (await client.query<Replicas>(REPLICAS)).rows[0] ?? null;
}

/** Names the replica that commits wait for. Null if none waits. */
export function replicaCause(replicas: Replicas | null): StoreError | null {
  if (replicas === null || replicas.commits === 0) return null;
  const { wanted, connected, seconds } = replicas;
  const present = connected === null ? "no replica is connected" : `connected: ${connected}`;
  return new StoreError(
    "TIMEOUT",
    `commits have waited ${seconds} s for a synchronous replica (synchronous_standby_names is '${wanted}'; ${present})`,
    { retryable: true, server: "postgres", diagnosis: "postgres-replica" },
  );
}

/** Names the sessions that block the session `pid`. Null if there is none. */
export function blockersOf(client: ClientBase, pid: number): Promise<StoreError | null> {
  const pids = `SELECT pg_catalog.unnest(pg_catalog.pg_blocking_pids(${pid}))`;
  return lockCause(client, "the lock is held by", `pid IN (${pids})`);
}

/** Names the session that has held the schema's lock for long. Null if there is none. */
export function schemaLockCause(client: ClientBase, schema: string): Promise<StoreError | null> {
  const which = `pid IN (${schemaLockHolder(schema)}) AND ${IS_OLD}`;
  return lockCause(client, `the lock for changing schema ${schema} is held by`, which);
}

/**
 * Names the long transactions that lock rows or tables of the schema. A reader is named only if it
 * blocks a session, such as a migration that all other statements then queue behind.
 */
export function tableLockCause(client: ClientBase, schema: string): Promise<StoreError | null> {
  const locks = `pg_catalog.pg_locks
    WHERE database = (SELECT oid FROM pg_catalog.pg_database WHERE datname = current_database())
      AND relation IN (SELECT oid FROM pg_catalog.pg_class
        WHERE relnamespace = pg_catalog.to_regnamespace('${schema}'))`;
  const pids = `SELECT pid FROM ${locks} AND granted AND mode <> 'AccessShareLock'
    UNION SELECT pg_catalog.unnest(pg_catalog.pg_blocking_pids(pid)) FROM ${locks} AND NOT granted`;
  // A session that waits is a victim, and autovacuum, which has no user, gives way.
  const which = `pid IN (${pids}) AND ${IS_OLD} AND usename IS NOT NULL
    AND wait_event_type IS DISTINCT FROM 'Lock'`;
  return lockCause(client, `locks in schema ${schema} are held by`, which);
}

const SINCE = "COALESCE(xact_start, state_change)";
const IS_OLD = `COALESCE(${SINCE} < pg_catalog.now() - ${LONG}, true)`;

async function lockCause(
  client: ClientBase,
  what: string,
  which: string,
): Promise<StoreError | null> {
  const { rows } = await client.query<{ session: string }>(`
    SELECT pg_catalog.format('pid %s (%s)', pid, pg_catalog.concat_ws(', ',
      NULLIF(application_name, ''), 'user ' || usename, 'from ' || pg_catalog.host(client_addr),
      state || ' for ' || extract(epoch FROM pg_catalog.now() - state_change)::int || ' s')) AS session
    FROM pg_catalog.pg_stat_activity WHERE ${which}
    ORDER BY ${SINCE} LIMIT ${SESSIONS_NAMED_MAX}`);
  if (rows.length === 0) return null;
  const text = `${what} ${rows.map(({ session }) => session).join(" and ")}`;
  const how = { retryable: true, server: "postgres", diagnosis: "postgres-overloaded" } as const;
  return new StoreError("TIMEOUT", text, how);
}

import { StoreError } from "@quorate/core/ports";
import { Client, type ClientBase } from "pg";
import { unsuitable } from "../store-error.ts";

interface ServerFacts {
  /** The process id of the PostgreSQL backend that serves the connection. */
  readonly pid: number;
  /** The server's version as a number: 150004 is 15.4. */
  readonly version: number;
  readonly encoding: string;
  readonly standby: boolean;
  readonly triggers: string;
  /** Whether this role may read the catalog of per-role and per-database settings. */
  readonly mayReadCatalog: boolean;
}

const FACTS = `
  SELECT pg_catalog.pg_backend_pid() AS pid,
    pg_catalog.current_setting('server_version_num')::int AS version,
    pg_catalog.current_setting('server_encoding') AS encoding,
    pg_catalog.pg_is_in_recovery() AS standby,
    pg_catalog.current_setting('session_replication_role') AS triggers,
    pg_catalog.has_table_privilege('pg_catalog.pg_db_role_setting', 'SELECT')
      AND pg_catalog.has_table_privilege('pg_catalog.pg_database', 'SELECT') AS "mayReadCatalog"`;

/** The oldest major version that sql/schema.sql supports. */
const MAJOR_MIN = 12;
const STANDBY =
  "it is a standby, which can't be written to: name the primary in postgres.url, or all servers";

/**
 * Rejects an unsuitable server, before anything is changed or set on it.
 * @throws StoreError SCHEMA, which is permanent; or UNAVAILABLE for a standby, which may be
 * promoted later
 */
export async function checkServer(client: ClientBase): Promise<ServerFacts> {
  const { rows } = await client.query<ServerFacts>(FACTS);
  const [facts] = rows;
  if (facts === undefined) throw new StoreError("UNAVAILABLE", "no answer", { retryable: true });
  const problem = problemOf(facts);
  if (problem !== null) throw unsuitable("SCHEMA", problem);
  if (facts.standby)
    throw new StoreError("UNAVAILABLE", STANDBY, {
      retryable: true,
      diagnosis: "postgres-standby",
    });
  return facts;
}

/** One sentence on what the operator must change, or null if the server is suitable. */
export function problemOf(facts: Omit<ServerFacts, "pid" | "mayReadCatalog">): string | null {
  const { version, encoding, triggers } = facts;
  const major = Math.floor(version / 10_000);
  if (major < MAJOR_MIN)
    return `PostgreSQL ${major} is too old: version ${MAJOR_MIN} or later is needed`;
  if (encoding !== "UTF8")
    return `the database's encoding is ${encoding}: create one with ENCODING 'UTF8' TEMPLATE template0`;
  if (triggers !== "origin")
    return `session_replication_role is ${triggers}, which disables the schema's protective triggers: reset it for this role and database`;
  return null;
}

/**
 * How often the test for a connection pooler is repeated. On a busy pooler, two connections may not
 * swap backends at the first try.
 */
const ROUNDS = 5;

/**
 * Rejects a pooler in transaction or statement mode, which would leak this session's settings and
 * locks to other clients. A pooler in session mode passes.
 * @param pid the server process behind `client`
 * @param open opens another connection to the same address
 * @throws StoreError REFUSED
 */
export async function refuseSharedSessions(
  client: ClientBase,
  pid: number,
  open: () => Promise<Client>,
): Promise<void> {
  if (await isDirect(client, pid)) return;
  let isShared = false;
  let other: Client | null = null;
  try {
    other = await open();
    for (let round = 0; round < ROUNDS && !isShared; round++)
      isShared = (await backendOf(client)) !== pid || (await backendOf(other)) === pid;
  } catch {
    // The probe failed, so assume a pooler in session mode. One in transaction mode would have
    // accepted a second connection.
  }
  await other?.end().catch(() => undefined);
  if (isShared)
    throw unsuitable(
      "REFUSED",
      "a connection pooler in transaction or statement mode is in front of PostgreSQL: use one in session mode (pool_mode=session), or connect to PostgreSQL itself",
    );
}

/**
 * Whether no pooler is in between. A pooler gives its clients a made-up process id.
 * @param pid the server process behind `client`, if it is known
 */
export async function isDirect(client: ClientBase, pid?: number): Promise<boolean> {
  return "processID" in client && client.processID === (pid ?? (await backendOf(client)));
}

async function backendOf(client: ClientBase): Promise<number | null> {
  const { rows } = await client.query<{ pid: number }>("SELECT pg_catalog.pg_backend_pid() AS pid");
  return rows[0]?.pid ?? null;
}

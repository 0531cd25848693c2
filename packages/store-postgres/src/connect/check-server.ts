import { StoreError } from "@quorate/ports";
import type { ClientBase } from "pg";

interface ServerFacts {
  /** The server process behind the connection. */
  readonly pid: number;
  /** 150004 is 15.4. */
  readonly version: number;
  readonly encoding: string;
  readonly standby: boolean;
  readonly triggers: string;
}

const FACTS = `
  SELECT pg_catalog.pg_backend_pid() AS pid,
    pg_catalog.current_setting('server_version_num')::int AS version,
    pg_catalog.current_setting('server_encoding') AS encoding,
    pg_catalog.pg_is_in_recovery() AS standby,
    pg_catalog.current_setting('session_replication_role') AS triggers`;

/** The oldest that sql/schema.sql runs on. */
const MAJOR_MIN = 12;

/**
 * Refuses a server that can't do the work, before anything is changed or set there.
 * @returns the server process behind the connection
 * @throws StoreError SCHEMA for good; UNAVAILABLE of a standby, which may be promoted
 */
export async function checkServer(client: ClientBase): Promise<number> {
  const { rows } = await client.query<ServerFacts>(FACTS);
  const [facts] = rows;
  if (facts === undefined) throw new StoreError("UNAVAILABLE", "no answer", { retryable: true });
  const problem = problemOf(facts);
  if (problem !== null) throw new StoreError("SCHEMA", problem, { retryable: false });
  if (facts.standby)
    throw new StoreError(
      "UNAVAILABLE",
      "it is a standby, which can't be written to: name the primary in postgres.url, or all servers",
      { retryable: true },
    );
  return facts.pid;
}

/** What a person must change, in one sentence; null when nothing. */
export function problemOf({
  version,
  encoding,
  triggers,
}: Omit<ServerFacts, "pid">): string | null {
  const major = Math.floor(version / 10_000);
  if (major < MAJOR_MIN)
    return `PostgreSQL ${major} is too old: version ${MAJOR_MIN} or later is needed`;
  if (encoding !== "UTF8")
    return `the database's encoding is ${encoding}: create one with ENCODING 'UTF8' TEMPLATE template0`;
  if (triggers !== "origin")
    return `session_replication_role is ${triggers}, which turns the schema's guards off: reset it for this role and database`;
  return null;
}

import { escapeLiteral } from "pg";

export interface SessionLimits {
  /** Timeout of one statement, including lock waits, in ms. 0 for none. */
  readonly statementTimeoutMs: number;
  /** Timeout for acquiring one lock, in ms. 0 for none. */
  readonly lockTimeoutMs?: number | undefined;
  /** How long a transaction may be idle, in ms. 0 for no limit. */
  readonly idleInTransactionTimeoutMs: number;
  /** Whether the session writes to a server that is set read-only. */
  readonly overrideReadOnly?: boolean | undefined;
}

/**
 * Makes the server end a session within a minute after its client's machine has vanished, which
 * releases the session's locks. The usual default is two hours.
 */
export const SERVER_KEEPALIVES = {
  tcp_keepalives_idle: "30",
  tcp_keepalives_interval: "10",
  tcp_keepalives_count: "3",
} as const;

/**
 * The SQL that sets up a new connection. It pins every setting that affects our statements or the
 * format of their results, since the server, database, role or URL could each change them. Start-up
 * parameters are not used, because poolers reject them.
 */
export function settingsStatement(schema: string, limits: SessionLimits): string {
  const settings = {
    search_path: schema,
    client_encoding: "UTF8",
    standard_conforming_strings: "on",
    array_nulls: "on",
    DateStyle: "ISO, YMD",
    IntervalStyle: "postgres",
    // Use GMT, because "UTC" needs the tzdata files on the server.
    TimeZone: "GMT",
    bytea_output: "hex",
    extra_float_digits: "3",
    synchronous_commit: "on",
    default_transaction_isolation: "read committed",
    ...(limits.overrideReadOnly === true && { default_transaction_read_only: "off" }),
    default_transaction_deferrable: "off",
    statement_timeout: String(limits.statementTimeoutMs),
    lock_timeout: String(limits.lockTimeoutMs ?? 0),
    idle_in_transaction_session_timeout: String(limits.idleInTransactionTimeoutMs),
    ...SERVER_KEEPALIVES,
    // Keepalives do not cover a server that is sending to the vanished client.
    tcp_user_timeout: "60000",
    // Stop a statement whose client has disconnected. This exists from PostgreSQL 14 on, and some
    // systems other than Linux reject it.
    client_connection_check_interval: "5000",
    // Our statements are key lookups. The planner overestimates some, and would JIT-compile them on
    // every call.
    jit: "off",
    // These two timeouts exist only from PostgreSQL 14 and 17 on. Older servers skip them.
    idle_session_timeout: "0",
    transaction_timeout: "0",
  };
  const needed = Object.entries(settings)
    .map(([name, value]) => `(${escapeLiteral(name)}, ${escapeLiteral(value)})`)
    .join(", ");
  return `SELECT pg_catalog.count(pg_catalog.set_config(name, value, false))
    FROM (VALUES ${needed}) AS needed (name, value)
    WHERE pg_catalog.current_setting(name, true) IS NOT NULL
      AND (name <> 'client_connection_check_interval' OR pg_catalog.version() LIKE '%linux%')`;
}

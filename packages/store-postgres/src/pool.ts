import { type Logger, StoreError } from "@quorate/ports";
import { Client, type ClientBase, Pool, type PoolClient, TypeOverrides, types } from "pg";
import { checkServer, refuseSharedSessions } from "./connect/check-server.ts";
import { connectionPlan, type Host, type PostgresServer } from "./connect/server.ts";
import { settingsStatement } from "./connect/session-settings.ts";
import { checkSchemaName, DEFAULT_SCHEMA } from "./schema-name.ts";
import { toStoreError } from "./store-error.ts";

export interface PoolOptions extends PostgresServer {
  /** The cluster's schema, see `schemaOf`. Default `quorate`. */
  readonly schema?: string;
  /** Shown in pg_stat_activity, unless the URL names another. Default `quorate`. */
  readonly applicationName?: string;
  /** Connections at most. Default 10. */
  readonly connectionsMax?: number;
  /** Waiting for a connection, new or from the pool, in ms. Default 5000. */
  readonly connectTimeoutMs?: number;
  /** One statement on the server, lock waits included, in ms. Default 10000; 0 for no limit. */
  readonly statementTimeoutMs?: number;
  /** Waiting for one lock, in ms. Default no limit of its own. */
  readonly lockTimeoutMs?: number;
  /** A transaction that waits for us (a signer that hangs holds the sender's lock), in ms. Default 15000. */
  readonly idleInTransactionTimeoutMs?: number;
  readonly logger: Logger;
}

/** How much later than the server's own timeout the client gives up: only a dead network comes to that. */
const CLIENT_TIMEOUT_EXTRA_MS = 5_000;
const POOLER_TIMEOUT_MS = 2_000;

/** Of pools with several servers, all of them. */
const HOSTS = new WeakMap<Pool, readonly Host[]>();

/**
 * Opens a pool of connections that work in the cluster's schema. Nothing connects before the first statement. The caller
 * ends it with `pool.end()`.
 *
 * Each new connection is looked at and set up before its first use, so that it does not matter what the server, the
 * database, the role or the URL have set. That takes sessions of our own: a pooler in session mode will do.
 * @throws StoreError SCHEMA when the schema's name is not usable, REFUSED when the URL is not.
 */
export function createPool(options: PoolOptions): Pool {
  const schema = checkSchemaName(options.schema ?? DEFAULT_SCHEMA);
  const { hosts, config } = connectionPlan(options);
  const { statementTimeoutMs = 10_000, connectTimeoutMs = 5_000, lockTimeoutMs } = options;
  const idleInTransactionTimeoutMs = options.idleInTransactionTimeoutMs ?? 15_000;
  const limits = { statementTimeoutMs, lockTimeoutMs, idleInTransactionTimeoutMs };
  const common = {
    application_name: options.applicationName ?? "quorate",
    ...config,
    connectionTimeoutMillis: connectTimeoutMs,
    keepAlive: true,
    types: localTypes(),
  };
  let hasOwnSessions: Promise<void> | null = null;
  const openAnother = async (): Promise<Client> => {
    const { host, port } = pool.options;
    const other = new Client({ ...common, host, port, query_timeout: POOLER_TIMEOUT_MS });
    other.on("error", () => undefined);
    await other.connect();
    return other;
  };
  const prepare = async (client: ClientBase): Promise<void> => {
    const pid = await checkServer(client);
    // Once a pool: the second connection that it takes is not free.
    hasOwnSessions ??= refuseSharedSessions(client, pid, openAnother);
    await hasOwnSessions;
    await client.query(settingsStatement(schema, limits));
  };
  // The pool waits for it, though its types say that it returns nothing.
  const hooks = { onConnect: prepare };
  const pool = new Pool({
    ...common,
    ...hooks,
    ...hosts[0],
    // A statement is sent without waiting for the answer to the one before. See `Transaction`.
    pipeline: true,
    max: options.connectionsMax ?? 10,
    idleTimeoutMillis: 30_000,
    ...(statementTimeoutMs === 0
      ? {}
      : { query_timeout: statementTimeoutMs + CLIENT_TIMEOUT_EXTRA_MS }),
  });
  HOSTS.set(pool, hosts);
  // Without a listener the loss of an idle connection would end the process. Whether the server is away the next use tells.
  // Not the error itself: pg hangs the whole client on it.
  pool.on("error", ({ message }) => {
    options.logger.debug("idle postgres connection lost", { reason: message });
  });
  return pool;
}

/**
 * A connection, from the first server that can be used.
 * @throws StoreError
 */
export async function connect(pool: Pool): Promise<PoolClient> {
  const hosts = HOSTS.get(pool) ?? [];
  for (let left = hosts.length - 1; ; left--) {
    const { host, port } = pool.options;
    try {
      return await pool.connect();
    } catch (error) {
      const failure = failureAt({ host, port }, error);
      const tried = hosts.findIndex((one) => one.host === host && one.port === port);
      // Of many calls that fail together only the first moves on.
      if (pool.options.host === host && pool.options.port === port)
        Object.assign(pool.options, hosts[(tried + 1) % hosts.length]);
      if (left <= 0 || !failure.retryable) throw failure;
    }
  }
}

/** Which server it was: a failed connection does not say. */
function failureAt({ host, port }: Host, error: unknown): StoreError {
  const where = `PostgreSQL at ${host ?? "PGHOST or this machine"}${port === undefined ? "" : `:${port}`}`;
  const { code, message, retryable } = toStoreError(error, where);
  const text = error instanceof StoreError ? `${where}: ${message}` : message;
  return new StoreError(code, text, { retryable, server: "postgres", cause: error });
}

/** Whole numbers as bigint, for this pool only: the defaults of pg are shared by the whole process. */
function localTypes(): TypeOverrides {
  const local = new TypeOverrides();
  local.setTypeParser(types.builtins.INT8, BigInt);
  // Every NUMERIC of the schema has scale 0; a fraction throws here.
  local.setTypeParser(types.builtins.NUMERIC, BigInt);
  return local;
}

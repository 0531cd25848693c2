import { assert } from "@quorate/core";
import { type Logger, StoreError } from "@quorate/core/ports";
import {
  type Client,
  type ClientBase,
  type ClientConfig,
  Pool,
  type PoolClient,
  TypeOverrides,
  types,
} from "pg";
import { checkServer, isDirect, refuseSharedSessions } from "./connect/check-server.ts";
import { refuseIfFenced } from "./connect/fence.ts";
import { GuardedClient } from "./connect/guarded-client.ts";
import { PoolSize } from "./connect/pool-size.ts";
import { connectionPlan, type Host, type PostgresServer } from "./connect/server.ts";
import { settingsStatement } from "./connect/session-settings.ts";
import { checkSchemaName, DEFAULT_SCHEMA } from "./schema-name.ts";
import { toStoreError } from "./store-error.ts";

export interface PoolOptions extends PostgresServer {
  /** The cluster's schema, see `schemaOf`. Default `quorate`. */
  readonly schema?: string;
  /** The name shown in pg_stat_activity, unless the URL sets another. Default `quorate`. */
  readonly applicationName?: string;
  /** Maximum connections. Default 10. */
  readonly connectionsMax?: number;
  /**
   * How many connections to leave to other programs, if the role or the database has a connection
   * limit. The pool then shrinks as needed, but keeps one connection. By default it ignores limits.
   */
  readonly connectionsSpared?: number;
  /** Timeout for getting a connection, new or pooled, in ms. Default 5000. */
  readonly connectTimeoutMs?: number;
  /**
   * Server-side timeout of one statement, including lock waits, in ms. Default 10000; 0 for none.
   */
  readonly statementTimeoutMs?: number;
  /** Timeout for acquiring one lock, in ms. By default only the statement timeout applies. */
  readonly lockTimeoutMs?: number;
  /**
   * How long a transaction may be idle, in ms, so that a hung signer can't keep the sender's lock.
   * Default 15000.
   */
  readonly idleInTransactionTimeoutMs?: number;
  readonly logger: Logger;
}

/**
 * The client's timeout exceeds the server's by this much, so that it fires only when the network is
 * dead.
 */
const CLIENT_TIMEOUT_EXTRA_MS = 5_000;
/** Timeout for a statement on a connection outside the pool, which only asks a quick question. */
const ASIDE_TIMEOUT_MS = 2_000;
/** Timeout for checking and configuring a new connection, even if its statements have none. */
const PREPARE_TIMEOUT_MS = 15_000;

const NO_ANSWER: readonly string[] = ["postgres-down", "postgres-unreachable"];

/** Our own state for each pg pool. */
interface PoolState {
  /** The pool's servers, in the order in which they are tried. */
  readonly hosts: readonly Host[];
  /**
   * For each connection, a function that rejects if an operator has made the server read-only.
   * Empty with `overrideReadOnly`.
   */
  readonly fenceChecks: WeakMap<ClientBase, () => Promise<void>>;
  /** The server process behind each connection. */
  readonly pids: WeakMap<ClientBase, number>;
  /** Opens a connection to the current server, outside the pool and without its settings. */
  readonly openAnother: () => Promise<Client>;
  readonly schema: string;
  hasConnected: boolean;
}

const STATES = new WeakMap<Pool, PoolState>();

/**
 * Opens a pool of connections to the cluster's schema. It connects lazily, and the caller ends it
 * with `pool.end()`.
 *
 * Each new connection is checked and configured before its first use, overriding the settings of
 * the server, database, role and URL. That needs dedicated sessions, so a pooler must be in session
 * mode. Unless `overrideReadOnly` is set, `default_transaction_read_only` is not overridden: a
 * server with that setting is skipped, like a standby.
 * @throws StoreError SCHEMA if the schema's name is invalid, REFUSED if the URL is
 */
export function createPool(options: PoolOptions): Pool {
  const schema = checkSchemaName(options.schema ?? DEFAULT_SCHEMA);
  const { hosts, config } = connectionPlan(options);
  const { statementTimeoutMs = 10_000, connectTimeoutMs = 5_000, lockTimeoutMs } = options;
  const idleInTransactionTimeoutMs = options.idleInTransactionTimeoutMs ?? 15_000;
  const { overrideReadOnly = false } = options;
  const limits = {
    statementTimeoutMs,
    lockTimeoutMs,
    idleInTransactionTimeoutMs,
    overrideReadOnly,
  };
  const CurrentClient = clientClassFor(options);
  const common = {
    application_name: options.applicationName ?? "quorate",
    ...config,
    connectionTimeoutMillis: connectTimeoutMs,
    types: localTypes(),
  };
  let hasOwnSessions: Promise<void> | null = null;
  const openAnother = async (): Promise<Client> => {
    const other = new CurrentClient({
      ...common,
      ...hostOf(pool),
      query_timeout: ASIDE_TIMEOUT_MS,
    });
    other.on("error", () => undefined);
    await other.connect();
    return other;
  };
  const state: PoolState = {
    hosts,
    fenceChecks: new WeakMap(),
    pids: new WeakMap(),
    openAnother,
    schema,
    hasConnected: false,
  };
  const prepare = async (client: Client): Promise<void> => {
    using _timeout = setTimeout(() => {
      // This is pg's own text, which store-error.ts and explain-timeout.ts match.
      client.connection.stream.destroy(new Error("timeout expired"));
    }, PREPARE_TIMEOUT_MS);
    const { pid, mayReadCatalog } = await checkServer(client);
    state.pids.set(client, pid);
    // Probe for a pooler only once per pool, because the probe needs a second connection.
    hasOwnSessions ??= refuseSharedSessions(client, pid, openAnother);
    await hasOwnSessions;
    const hasNoPooler = await isDirect(client, pid);
    if (!overrideReadOnly) {
      const check = (): Promise<void> =>
        refuseIfFenced(client, { mayReadCatalog, isPrepared: hasNoPooler });
      await check();
      state.fenceChecks.set(client, check);
    }
    await client.query(settingsStatement(schema, limits));
    await size?.measure(client, hasNoPooler);
    state.hasConnected = true;
  };
  // The pool awaits `onConnect`, although its type says that it returns nothing.
  const hooks: object = { onConnect: prepare };
  const pool = new Pool({
    ...common,
    ...hooks,
    ...hosts[0],
    Client: CurrentClient,
    // Send each statement without waiting for the previous one's answer. See `Transaction`.
    pipeline: true,
    max: options.connectionsMax ?? 10,
    idleTimeoutMillis: 30_000,
    ...(statementTimeoutMs === 0
      ? {}
      : { query_timeout: statementTimeoutMs + CLIENT_TIMEOUT_EXTRA_MS }),
  });
  STATES.set(pool, state);
  const { connectionsSpared, logger } = options;
  const size =
    connectionsSpared === undefined ? null : new PoolSize(pool, connectionsSpared, logger);
  // Without a listener, losing an idle connection would crash the process. The next query shows
  // whether the server is down. Only the message is logged, because pg attaches the whole client to
  // the error.
  pool.on("error", ({ message }) => {
    logger.debug("idle postgres connection lost", { reason: message });
  });
  return pool;
}

/** The class that pg's pool instantiates for each connection. */
function clientClassFor(server: PostgresServer) {
  return class extends GuardedClient {
    constructor(config?: ClientConfig) {
      super(server, config);
    }
  };
}

/** The server that the pool's next connection dials. */
function hostOf(pool: Pool): Host {
  const { host, port, address }: Partial<Host> = pool.options;
  return { host, port, address };
}

function isSameHost(one: Host, other: Host): boolean {
  return one.host === other.host && one.port === other.port && one.address === other.address;
}

/**
 * Gets a connection from the first usable server.
 * @throws StoreError
 */
export async function connect(pool: Pool): Promise<PoolClient> {
  const { hosts = [], hasConnected = false } = STATES.get(pool) ?? {};
  // Only a failure before the first successful connection proves the settings wrong. Later refusals
  // are treated as transient, such as a credential rotation or a switchover, so that no caller
  // mistakes them for a rejection of its request.
  const isTransient = hasConnected && !pool.ending;
  const failures: StoreError[] = [];
  do {
    const tried = hostOf(pool);
    try {
      return await pool.connect();
    } catch (error) {
      const failure = failureAt(tried, error, isTransient);
      const at = hosts.findIndex((one) => isSameHost(one, tried));
      // If many calls fail together, only the first advances to the next host.
      if (isSameHost(hostOf(pool), tried))
        Object.assign(pool.options, hosts[(at + 1) % hosts.length]);
      if (!failure.retryable) throw failure;
      failures.push(failure);
    }
  } while (failures.length < hosts.length);
  // Prefer the error of a server that answered, since it says more about the remedy than an outage
  // does.
  const answered = failures.find(({ diagnosis = "" }) => !NO_ANSWER.includes(diagnosis));
  throw answered ?? failures.at(-1);
}

/**
 * Checks that a pooled connection's server is still writable, because an operator can make it
 * read-only at any time. See `refuseIfFenced`.
 */
export async function checkFence(pool: Pool, client: PoolClient): Promise<void> {
  await STATES.get(pool)?.fenceChecks.get(client)?.();
}

/** The pid of the server process behind one of the pool's connections. */
export function backendPidOf(pool: Pool, client: PoolClient): number {
  const pid = STATES.get(pool)?.pids.get(client);
  assert(pid !== undefined, "a connection is checked before its first use");
  return pid;
}

/**
 * Asks the pool's server a question on a separate connection, because the pool's own may all be stuck.
 * @returns null if the server can't be asked
 */
export async function askAside<T>(
  pool: Pool,
  ask: (client: ClientBase, schema: string) => Promise<T>,
): Promise<T | null> {
  const state = STATES.get(pool);
  if (state?.hasConnected !== true) return null;
  let client: Client | undefined;
  try {
    client = await state.openAnother();
    return await ask(client, state.schema);
  } catch {
    return null;
  } finally {
    client?.end().catch(() => undefined);
  }
}

/** Wraps a connection failure to name the server, which pg's error does not. */
function failureAt({ host, port }: Host, error: unknown, isTransient: boolean): StoreError {
  const where = `PostgreSQL at ${host ?? "PGHOST or this machine"}${port === undefined ? "" : `:${port}`}`;
  const cause = toStoreError(error, where);
  const text = error instanceof StoreError ? `${where}: ${cause.message}` : cause.message;
  const code = isTransient && !cause.retryable ? "UNAVAILABLE" : cause.code;
  // An error without a diagnosis is reported as a setup problem. An example is pg's own error for a
  // missing password.
  const diagnosis = cause.diagnosis === undefined ? "postgres-setup" : undefined;
  const retryable = isTransient || cause.retryable;
  return new StoreError(code, text, { retryable, server: "postgres", diagnosis, cause });
}

/**
 * Parses integers as bigint for this pool only, because pg's default parsers are shared by the
 * whole process.
 */
function localTypes(): TypeOverrides {
  const local = new TypeOverrides();
  local.setTypeParser(types.builtins.INT8, BigInt);
  // Every NUMERIC column in the schema holds integers, so parse them as bigint. A fraction would
  // throw.
  local.setTypeParser(types.builtins.NUMERIC, BigInt);
  return local;
}

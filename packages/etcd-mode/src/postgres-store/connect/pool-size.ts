import type { Logger } from "@quorate/core/ports";
import type { ClientBase, Pool } from "pg";

/** The connections that a submitter leaves free: one for `doctor`, and two for `backup`. */
export const CONNECTIONS_SPARED = 3;

/** How often a pool that is in use reads its limit again, since other submitters come and go. */
const MEASURE_EVERY_MS = 10_000;

/** The tighter of the role's and the database's connection limits. */
export interface ConnectionLimit {
  /** Such as `role app`. */
  readonly subject: string;
  readonly maximum: number;
  /** The sessions that count against it, apart from those of `doctor` and `backup`. */
  readonly used: number;
}

// Superusers have no limit. $1 is false behind a pooler, whose spare connections are free for any
// client. They are idle and have no application name.
const LIMIT = `
  WITH sessions AS (
    SELECT usename, datname FROM pg_catalog.pg_stat_activity
    WHERE datname IS NOT NULL AND usename IS NOT NULL
      AND COALESCE(backend_type, 'client backend') = 'client backend'
      AND application_name NOT IN ('quorate-doctor', 'quorate-backup')
      AND ($1 OR application_name <> '' OR state IS DISTINCT FROM 'idle'))
  SELECT subject, maximum, used::int FROM (
    SELECT 'role ' || rolname, rolconnlimit, (SELECT count(*) FROM sessions WHERE usename = rolname)
    FROM pg_catalog.pg_roles WHERE rolname = session_user
    UNION ALL
    SELECT 'database ' || d.datname, datconnlimit, (SELECT count(*) FROM sessions s WHERE s.datname = d.datname)
    FROM pg_catalog.pg_database d WHERE d.datname = current_database()
  ) AS limits (subject, maximum, used)
  WHERE maximum >= 0 AND NOT (SELECT rolsuper FROM pg_catalog.pg_roles WHERE rolname = session_user)
  ORDER BY maximum - used LIMIT 1`;

/** Null if there is no limit, or a hardened server hides it. */
export async function readConnectionLimit(
  client: ClientBase,
  isDirect: boolean,
): Promise<ConnectionLimit | null> {
  try {
    return (await client.query<ConnectionLimit>(LIMIT, [isDirect])).rows[0] ?? null;
  } catch {
    return null;
  }
}

/** Keeps a pool small enough to leave some connections free under a role's or database's limit. */
export class PoolSize {
  readonly #pool: Pool;
  readonly #configured: number;
  readonly #spared: number;
  readonly #logger: Logger;
  #isDirect = true;
  #measuredAtMs = 0;
  #loggedMin: number;

  constructor(pool: Pool, spared: number, logger: Logger) {
    this.#pool = pool;
    this.#configured = pool.options.max;
    this.#loggedMin = pool.options.max;
    this.#spared = spared;
    this.#logger = logger;
    // The first connection reads the limit, before a burst of calls can exceed it.
    pool.options.max = 1;
    pool.on("acquire", (client) => {
      if (performance.now() - this.#measuredAtMs >= MEASURE_EVERY_MS) void this.measure(client);
    });
  }

  /** Reads the limit through one of the pool's connections, and resizes the pool. Never rejects. */
  async measure(client: ClientBase, isDirect: boolean = this.#isDirect): Promise<void> {
    this.#isDirect = isDirect;
    this.#measuredAtMs = performance.now();
    const limit = await readConnectionLimit(client, isDirect);
    const size = limit === null ? this.#configured : this.#sizeUnder(limit);
    this.#pool.options.max = size;
    if (limit === null || size >= this.#loggedMin) return;
    this.#loggedMin = size;
    this.#logger.info("using fewer connections, to stay below PostgreSQL's connection limit", {
      limitOf: limit.subject,
      limit: limit.maximum,
      connections: size,
    });
  }

  #sizeUnder({ maximum, used }: ConnectionLimit): number {
    // The pool also counts connections that the server has yet to see.
    const ofOthers = Math.max(0, used - this.#pool.totalCount);
    return Math.max(1, Math.min(this.#configured, maximum - this.#spared - ofOthers));
  }
}

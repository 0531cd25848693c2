import { type AbortOptions, SILENT, type StoreError } from "@quorate/core/ports";
import { createPool, type PoolOptions } from "../pool.ts";
import { type Session, withSession } from "../session.ts";
import { watchSession } from "../waits/watch-session.ts";
import type { PostgresServer } from "./server.ts";

export interface TaskParameters extends PostgresServer, AbortOptions {
  readonly schema: string;
  /**
   * How long the connection may carry nothing before both ends give it up, in ms. Default 30000. It
   * does not limit a statement that the server is working on.
   */
  readonly silenceMsMax?: number | undefined;
  /** Called every few seconds while a statement waits for a lock or a replica, with the cause. */
  readonly onWait?: ((cause: StoreError) => void) | undefined;
}

export const SILENCE_MS_MAX = 30_000;

/** Lock timeout. A session that holds a lock for longer is assumed to be hung. */
const LOCK_TIMEOUT_MS = 10_000;

/**
 * Runs `task` on a dedicated connection in one schema, and always closes it. An abort also closes
 * it, which makes the server roll back. By default statements have no timeout, but a
 * connection that has gone silent is given up: see `watchSession`.
 * @throws StoreError
 */
export async function withConnection<T>(
  parameters: TaskParameters,
  task: (session: Session) => Promise<T>,
  options: Partial<PoolOptions> = {},
): Promise<T> {
  const { url, security, overrideReadOnly, schema, signal, onWait } = parameters;
  const { silenceMsMax = SILENCE_MS_MAX } = parameters;
  const pool = createPool({
    url,
    security,
    overrideReadOnly,
    schema,
    applicationName: "quorate-backup",
    connectionsMax: 1,
    statementTimeoutMs: 0,
    lockTimeoutMs: LOCK_TIMEOUT_MS,
    idleInTransactionTimeoutMs: silenceMsMax,
    // No logging is needed: a lost connection is reported by the statement that fails.
    logger: SILENT,
    ...options,
  });
  try {
    return await withSession(pool, { signal }, (session) =>
      watchSession({ pool, client: session.client, silenceMsMax, onWait }, () => task(session)),
    );
  } finally {
    await pool.end();
  }
}

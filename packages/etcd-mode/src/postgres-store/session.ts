import { addAbortListener } from "node:events";
import { type AbortOptions, StoreError, untilAborted } from "@quorate/core/ports";
import type { Pool, PoolClient } from "pg";

import { checkFence, connect } from "./pool.ts";
import type { Row } from "./row.ts";
import { refused, toStoreError } from "./store-error.ts";
import { type Queries, Transaction } from "./transaction.ts";
import { explainTimeout } from "./waits/explain-timeout.ts";

export type { Queries };

/** One database connection, held for the duration of a call. */
export interface Session extends Queries {
  readonly client: PoolClient;
  /**
   * Runs `body` in one transaction, and commits if it resolves. If it throws, the transaction is
   * rolled back and the error is rethrown. Losing the connection during the commit gives a
   * retryable StoreError, and the commit may have taken effect.
   */
  transaction<T>(body: (tx: Queries) => Promise<T>): Promise<T>;
}

/** Runs each call on a connection of its own. */
export class Database {
  readonly #pool: Pool;

  constructor(pool: Pool) {
    this.#pool = pool;
  }

  /** Runs one statement, and returns its rows. */
  rows(options: AbortOptions | undefined, ...statement: Parameters<Queries["query"]>) {
    return withSession(this.#pool, options ?? {}, (session) => session.query(...statement));
  }

  transaction<T>(options: AbortOptions | undefined, body: (tx: Queries) => Promise<T>): Promise<T> {
    return withSession(this.#pool, options ?? {}, (session) => session.transaction(body));
  }
}

/**
 * Holds a connection while `work` runs. An aborted signal closes the connection, and
 * the server rolls back what was not committed; the call rejects at once, with the
 * signal's reason. A timeout's error names the lock or replica that the server waits for.
 */
export async function withSession<T>(
  pool: Pool,
  { signal }: AbortOptions,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  try {
    return await holdConnection(pool, { signal }, work);
  } catch (error) {
    if (signal?.aborted || !(error instanceof StoreError) || error.code !== "TIMEOUT") throw error;
    const explaining = explainTimeout(pool, error);
    throw await (signal === undefined ? explaining : untilAborted(explaining, signal));
  }
}

async function holdConnection<T>(
  pool: Pool,
  { signal }: AbortOptions,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  signal?.throwIfAborted();
  const client = await connectUnlessAborted(pool, signal);
  let released = false;
  const release = (broken: boolean): void => {
    if (released) return;
    released = true;
    // A pool that has shrunk closes its surplus connections as they come back.
    client.release(broken || pool.totalCount > pool.options.max);
  };
  // Closes the connection on an abort or an error. Between statements this is the only "error"
  // listener, and an unhandled "error" event would crash the process.
  const close = (): void => {
    release(true);
    // Destroy the socket, because with pipelining pg would first wait for all outstanding answers.
    client.connection.stream.destroy();
  };
  client.on("error", close);
  signal?.addEventListener("abort", close, { once: true });
  try {
    signal?.throwIfAborted();
    const fence = checkFence(pool, client);
    // Avoid an unhandled rejection. Each statement awaits this read-only check, and reports its
    // error.
    fence.catch(() => undefined);
    const result = await work(sessionOn(client, fence, signal));
    release(false);
    return result;
  } catch (error) {
    // A connection whose state is unknown (mid-statement, mid-transaction) is not given to the next caller.
    release(client.getTransactionStatus() !== "I" || isConnectionLoss(error));
    signal?.throwIfAborted();
    throw error;
  } finally {
    client.off("error", close);
    signal?.removeEventListener("abort", close);
  }
}

/**
 * Waits for a connection until the signal aborts. A connection that arrives after the abort goes
 * back to the pool.
 */
async function connectUnlessAborted(
  pool: Pool,
  signal: AbortSignal | undefined,
): Promise<PoolClient> {
  const connecting = connect(pool);
  const aborted = Promise.withResolvers<never>();
  using _listener = signal && addAbortListener(signal, () => aborted.reject(signal.reason));
  try {
    return await Promise.race([connecting, aborted.promise]);
  } catch (error) {
    connecting.then((client) => client.release()).catch(() => undefined);
    throw error;
  }
}

function isConnectionLoss(error: unknown): boolean {
  return error instanceof StoreError && (error.code === "UNAVAILABLE" || error.code === "TIMEOUT");
}

/**
 * Wraps a connection as a `Session`.
 * @param fence rejects if an operator has made the server read-only. Its rows may be stale then, so
 * reads fail too
 */
function sessionOn(
  client: PoolClient,
  fence: Promise<void>,
  signal: AbortSignal | undefined,
): Session {
  const query: Queries["query"] = async (doing, text, values = []) => {
    signal?.throwIfAborted();
    try {
      const [, { rows }] = await Promise.all([fence, client.query<Row>(text, [...values])]);
      return rows;
    } catch (error) {
      throw toStoreError(error, doing);
    }
  };
  return {
    client,
    query,
    transaction: async (body) => {
      try {
        const result = await new Transaction({ query }).run(body);
        // COMMIT is not pipelined. Queued behind a blocked statement, it could still execute after
        // an abort.
        signal?.throwIfAborted();
        await commit(client);
        return result;
      } catch (error) {
        // A connection that hangs or is gone gets no ROLLBACK: it is closed, and the server rolls back by itself.
        if (!isConnectionLoss(error)) await client.query("ROLLBACK").catch(() => undefined);
        throw error;
      }
    },
  };
}

async function commit(client: PoolClient): Promise<void> {
  const { command: tag } = await client.query("COMMIT").catch((error: unknown) => {
    throw toStoreError(error, "committing, outcome unknown");
  });
  // PostgreSQL answers COMMIT of a failed transaction with ROLLBACK, not with an error.
  if (tag !== "COMMIT") throw refused(`commit was answered with ${tag}`);
}

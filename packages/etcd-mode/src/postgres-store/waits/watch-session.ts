import { Socket } from "node:net";
import { StoreError } from "@quorate/core/ports";
import type { ClientBase, Pool, PoolClient } from "pg";
import { askAside, backendPidOf } from "../pool.ts";
import { blockersOf, readReplicas, replicaCause } from "./causes.ts";
import { withCause } from "./explain-timeout.ts";

export interface WatchedSession {
  readonly pool: Pool;
  readonly client: PoolClient;
  /** The server's timeout for an idle transaction, in ms. */
  readonly silenceMsMax: number;
  readonly onWait: ((cause: StoreError) => void) | undefined;
}

/** Heartbeats within the server's timeout. Several may be late before the server gives up. */
const BEATS = 8;
/** An empty statement. It takes no snapshot, and also works in a failed transaction. */
const HEARTBEAT = ";";

const BACKEND = `
  SELECT wait_event AS "waitsFor",
    state LIKE 'idle%' AND state_change < pg_catalog.now() - $2 * interval '1 ms' AS "isIdle"
  FROM pg_catalog.pg_stat_activity WHERE pid = $1`;
const IS_STANDBY = "SELECT WHERE pg_catalog.pg_is_in_recovery()";

/**
 * Runs `work` on a connection whose statements may take any time, and bounds its silence.
 *
 * Heartbeats keep the server from ending the session while this process lives. If one goes
 * unanswered, a second connection asks what the session is doing. A session that works is left
 * alone, and one that waits is reported. If it is idle or gone, the connection is dead, and is closed.
 * @throws StoreError TIMEOUT if the connection is dead, or the error of `work`
 */
export async function watchSession<T>(
  { pool, client, silenceMsMax, onWait }: WatchedSession,
  work: () => Promise<T>,
): Promise<T> {
  const { stream } = client.connection;
  const bytesRead = (): number => (stream instanceof Socket ? stream.bytesRead : 0);
  const state: WatchState = { isUnanswered: false, isAsking: false, isOver: false, wait: null };
  let bytesAtLastBeat = bytesRead();
  const ask = async (): Promise<void> => {
    const before = bytesRead();
    const pid = backendPidOf(pool, client);
    const found = await askAside(pool, (other) => inspect(other, pid, silenceMsMax / 2));
    if (state.isOver || bytesRead() !== before) return;
    state.wait = found === "dead" ? null : found;
    if (found === "dead") stream.destroy(wentSilent());
    else if (found !== null) onWait?.(found);
  };
  const beat = (): void => {
    const isSilent = bytesRead() === bytesAtLastBeat;
    bytesAtLastBeat = bytesRead();
    if (!state.isUnanswered) {
      state.isUnanswered = true;
      state.wait = null;
      const answered = (): void => void (state.isUnanswered = false);
      client.query(HEARTBEAT).then(answered, answered);
    } else if (isSilent && !state.isAsking) {
      state.isAsking = true;
      void ask().finally(() => (state.isAsking = false));
    }
  };
  using _beats = setInterval(beat, silenceMsMax / BEATS);
  try {
    return await work();
  } catch (error) {
    const isTimeout = error instanceof StoreError && error.code === "TIMEOUT";
    throw isTimeout && state.wait !== null ? withCause(error, state.wait) : error;
  } finally {
    state.isOver = true;
  }
}

interface WatchState {
  /** Whether the last heartbeat is still unanswered. */
  isUnanswered: boolean;
  isAsking: boolean;
  isOver: boolean;
  /** What the current statement was last seen to wait for. */
  wait: StoreError | null;
}

/** @returns what the session waits for, or null if it works */
async function inspect(
  other: ClientBase,
  pid: number,
  idleMsMax: number,
): Promise<StoreError | "dead" | null> {
  type Backend = { readonly waitsFor: string | null; readonly isIdle: boolean | null };
  const [backend] = (await other.query<Backend>(BACKEND, [pid, idleMsMax])).rows;
  // One name may lead to several servers, and a standby does not know the primary's sessions.
  if (backend === undefined) return (await other.query(IS_STANDBY)).rowCount === 0 ? "dead" : null;
  if (backend.isIdle === true) return "dead";
  if (backend.waitsFor === "SyncRep") return replicaCause(await readReplicas(other));
  return await blockersOf(other, pid);
}

function wentSilent(): StoreError {
  return new StoreError(
    "TIMEOUT",
    "the connection to PostgreSQL went silent, although the server answers on a new one",
    { retryable: true, server: "postgres", diagnosis: "postgres-unreachable" },
  );
}

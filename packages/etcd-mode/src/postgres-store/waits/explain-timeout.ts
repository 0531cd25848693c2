import { DIAGNOSES, StoreError } from "@quorate/core/ports";
import type { ClientBase, Pool } from "pg";
import { askAside } from "../pool.ts";
import { readReplicas, replicaCause, tableLockCause } from "./causes.ts";

/** pg's error for a call that found every connection of the pool in use. */
const POOL_BUSY = "timeout exceeded when trying to connect";
/** pg's errors for a server that does not answer a login. Asking it again would only add delay. */
const NO_LOGIN = /connection timeout$|timeout expired$|ETIMEDOUT/;

/** The question that is under way for each pool. Calls that time out together share it. */
const ASKING = new WeakMap<Pool, Promise<{ readonly cause: StoreError | null } | null>>();
const EXPLAINED = new WeakSet<StoreError>();

/** Adds to a timeout what the server is waiting for, if the server tells. Never rejects. */
export async function explainTimeout(pool: Pool, timeout: StoreError): Promise<StoreError> {
  if (EXPLAINED.has(timeout) || NO_LOGIN.test(timeout.message)) return timeout;
  const asking = ASKING.get(pool) ?? askAside(pool, readCause).finally(() => ASKING.delete(pool));
  ASKING.set(pool, asking);
  const answer = await asking;
  if (answer === null) return timeout;
  if (answer.cause !== null) return withCause(timeout, answer.cause);
  if (!timeout.message.endsWith(POOL_BUSY)) return timeout;
  const text = `it answers, but every connection of this process is in use (at most ${pool.options.max}): see postgres.connectionsMax, and the role's connection limit`;
  return withCause(timeout, { message: text, diagnosis: "postgres-overloaded" });
}

async function readCause(client: ClientBase, schema: string) {
  // A commit that waits for a replica also keeps its locks, so the replica is the root cause.
  const cause = replicaCause(await readReplicas(client)) ?? (await tableLockCause(client, schema));
  return { cause };
}

/** A timeout that also names its cause, and has the cause's diagnosis. */
export function withCause(
  timeout: StoreError,
  { message, diagnosis }: Pick<StoreError, "message" | "diagnosis">,
): StoreError {
  const explained = new StoreError("TIMEOUT", `${timeout.message}; ${message}`, {
    retryable: true,
    server: "postgres",
    diagnosis: DIAGNOSES.find((known) => known === diagnosis),
    cause: timeout,
  });
  EXPLAINED.add(explained);
  return explained;
}

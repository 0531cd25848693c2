import { setTimeout as sleep } from "node:timers/promises";
import {
  ApiError,
  type NodeClient,
  type NodeStatus,
  parseArchivedOutcome,
  RETRY_AFTER_SECONDS,
  type TransactionView,
} from "@quorate/api";

/**
 * What a node still reports about an archived id. The value is null if the id was aborted, or was
 * unfinished at a migration.
 */
export interface Archived {
  readonly status: "ARCHIVED";
  readonly value: string | null;
}

const ATTEMPTS_MAX = 10;

/**
 * Retries a read that a busy node refuses. A long series of reads can hit the token's rate limit.
 */
export async function readPatiently<T>(read: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await read();
    } catch (error) {
      const isBusy = error instanceof ApiError && error.retryable && error.code !== "UNREACHABLE";
      if (!isBusy || attempt === ATTEMPTS_MAX) throw error;
      await sleep(RETRY_AFTER_SECONDS * 1_000);
    }
  }
}

/** What the node knows of an id, however old. Null if no trustee has voted on it. */
export async function lookUp(
  client: NodeClient,
  txId: string,
): Promise<TransactionView | Archived | null> {
  try {
    return await readPatiently(() => client.transaction(txId));
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== "TX_ARCHIVED") throw error;
    const outcome = parseArchivedOutcome(error.message);
    const hasValue = outcome !== null && outcome.kind !== "ABORT";
    return { status: "ARCHIVED", value: hasValue ? outcome.value.toString() : null };
  }
}

/**
 * The first node that answers a status request.
 * @throws the first node's error if none answers
 */
export async function firstAnswering(
  clients: readonly NodeClient[],
): Promise<{ readonly client: NodeClient; readonly status: NodeStatus }> {
  const errors: unknown[] = [];
  for (const client of clients) {
    try {
      return { client, status: await readPatiently(() => client.status()) };
    } catch (error) {
      errors.push(error);
    }
  }
  throw errors[0];
}

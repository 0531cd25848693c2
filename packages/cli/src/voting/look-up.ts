import { setTimeout as sleep } from "node:timers/promises";
import {
  ApiError,
  type NodeClient,
  type NodeStatus,
  parseArchivedOutcome,
  RETRY_AFTER_SECONDS,
  type TransactionView,
} from "@quorate/api";

/** All that a node still tells of an archived id. The value is null if it was aborted, or unfinished at a migration. */
export interface Archived {
  readonly status: "ARCHIVED";
  readonly value: string | null;
}

const ATTEMPTS_MAX = 10;

/** Repeats a read that a busy node refuses. Many reads in a row meet the token's rate limit. */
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

/** The first node that tells its status. @throws the first node's error if none does */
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

import {
  type ApiAccess,
  fetchApi,
  type NodeClient,
  type NodeStatus,
} from "@quorate/localcluster/client";
import type {
  SenderView,
  SubmitterClient,
  SubmitterStatusView,
} from "../commands/submissions-client.ts";
import { tokenAdvice } from "../failure.ts";

/** One transaction of the list. */
export interface WatchedTransaction {
  readonly txId: string;
  readonly status: string;
  readonly value: string | null;
  readonly votes: number;
}

/** A part's word, or why there is none. */
export type Asked<T> = { readonly value: T } | { readonly problem: string };

/** What is shown at one moment. */
export interface WatchSnapshot {
  readonly atMs: number;
  readonly nodeUrl: string;
  readonly node: Asked<NodeStatus>;
  /** Newest first; null where the node does not tell. */
  readonly transactions: readonly WatchedTransaction[] | null;
  readonly submitterUrl: string;
  readonly submitter: Asked<SubmitterStatusView>;
  /** Its account; asked apart, for it takes the chain and PostgreSQL. */
  readonly sender: Asked<SenderView>;
}

const TIMEOUT_MS = 5_000;
const TRANSACTIONS_MAX = 30;

/** Asks both once. Never rejects for one that is away: that is what is shown then. */
export async function takeSnapshot(
  nodeClient: Pick<NodeClient, "url" | "token" | "status">,
  submitterClient: Pick<SubmitterClient, "url" | "status" | "sender">,
  nowMs: () => number,
): Promise<WatchSnapshot> {
  const signal = (): AbortSignal => AbortSignal.timeout(TIMEOUT_MS);
  const [node, transactions, submitter, sender] = await Promise.all([
    asked(() => nodeClient.status({ signal: signal() })),
    recent(nodeClient, signal()),
    asked(() => submitterClient.status({ signal: signal() })),
    asked(() => submitterClient.sender({ signal: signal() })),
  ]);
  return {
    atMs: nowMs(),
    nodeUrl: nodeClient.url,
    node,
    transactions,
    submitterUrl: submitterClient.url,
    submitter,
    sender,
  };
}

async function asked<T>(ask: () => Promise<T>): Promise<Asked<T>> {
  try {
    return { value: await ask() };
  } catch (error) {
    if (!(error instanceof Error)) return { problem: String(error) };
    // Its own words are about us: "The operation was aborted due to timeout".
    const isLate = error.name === "TimeoutError";
    return {
      problem: isLate
        ? `no answer within ${TIMEOUT_MS / 1_000} s`
        : error.message + tokenAdvice(error),
    };
  }
}

/** Null from a node that has no such list, or does not answer. */
async function recent(
  node: ApiAccess,
  signal: AbortSignal,
): Promise<readonly WatchedTransaction[] | null> {
  try {
    const response = await fetchApi(node, `/v1/transactions?limit=${TRANSACTIONS_MAX}`, { signal });
    const body: unknown = await response.json();
    const list: unknown = fieldOf(body, "transactions");
    if (!response.ok || !Array.isArray(list)) return null;
    return list.flatMap((entry: unknown): readonly WatchedTransaction[] => {
      const [txId, status, value, votes] = ["txId", "status", "value", "votes"].map((name) =>
        fieldOf(entry, name),
      );
      if (typeof txId !== "string" || typeof status !== "string") return [];
      return [
        {
          txId,
          status,
          value: typeof value === "string" ? value : null,
          votes: Array.isArray(votes) ? votes.length : 0,
        },
      ];
    });
  } catch {
    return null;
  }
}

function fieldOf(value: unknown, name: string): unknown {
  return typeof value === "object" && value !== null ? Reflect.get(value, name) : undefined;
}

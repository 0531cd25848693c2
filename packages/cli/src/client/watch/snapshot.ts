import type {
  NodeClient,
  NodeStatus,
  SenderView,
  SubmitterClient,
  TransactionView,
} from "@quorate/api";
import { describeError } from "../../shell/failure.ts";

/** A server's answer, or why there is none. */
export type Asked<T> = { readonly value: T } | { readonly problem: string };

interface WatchedTransaction {
  readonly txId: string;
  readonly status: TransactionView["status"];
  readonly value: string | null;
  readonly votes: number;
}

/** The cluster at one moment. `watch --json` prints this. */
export interface Snapshot {
  readonly atMs: number;
  readonly nodeUrl: string;
  readonly node: Asked<NodeStatus>;
  /** The node's recent transactions, newest first. Null if the node does not answer. */
  readonly transactions: readonly WatchedTransaction[] | null;
  readonly submitterUrl: string;
  readonly submitter: Asked<SenderView>;
}

const TIMEOUT_MS = 5_000;
const TRANSACTIONS_MAX = 30;

const asked = <T>(answer: Promise<T>): Promise<Asked<T>> =>
  answer.then(
    (value) => ({ value }),
    (error: unknown) => ({ problem: describeError(error) }),
  );

/** Reads the node's and the submitter's state. Never rejects: the snapshot records an outage. */
export async function takeSnapshot(
  node: NodeClient,
  submitter: SubmitterClient,
  stop: AbortSignal,
): Promise<Snapshot> {
  const inTime = () => ({ signal: AbortSignal.any([stop, AbortSignal.timeout(TIMEOUT_MS)]) });
  const [status, page] = await Promise.all([
    asked(node.status(inTime())),
    node.transactions({ limit: TRANSACTIONS_MAX }, inTime()).catch(() => null),
  ]);
  const hasOwnLog = "value" in status && status.value.checks.some(({ name }) => name === "log");
  const sender = hasOwnLog
    ? { problem: "none, the trustees deliver the results" }
    : await asked(submitter.sender(inTime()));
  const transactions = page?.transactions.map(({ txId, status, value, votes }) => ({
    txId,
    status,
    value,
    votes: votes.length,
  }));
  return {
    atMs: Date.now(),
    nodeUrl: node.url,
    node: status,
    transactions: transactions ?? null,
    submitterUrl: submitter.url,
    submitter: sender,
  };
}

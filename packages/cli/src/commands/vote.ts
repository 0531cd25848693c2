import { ApiError, type NodeClient, type TransactionView } from "@quorate/api";
import { parseTxId, parseValue, TX_STATUSES, type TxStatus } from "@quorate/core";
import { localNodeUrls, nodeClientFrom } from "../clients.ts";
import { argument, command, flag, flagOr, toggle } from "../command.ts";
import { COMMAND } from "../command-name.ts";
import { CliError, describeError, exitCodeIf, usageError, usageErrors } from "../failure.ts";
import { httpUrl, wholeNumber } from "../options.ts";
import { receiptLine } from "../render/receipts.ts";
import { isLone, missingVotes, paintStatus, renderTransaction } from "../render/transaction.ts";
import type { Output } from "../terminal.ts";

const LONG_POLL_MS = 10_000;

/** Where a transaction has arrived when it ends. */
const FINAL_STATUSES: readonly TxStatus[] = ["CONFIRMED", "ABORTED_BYZANTINE"];

const vote = command({
  inputs: {
    tx: argument("<tx>", "transaction id: 1 to 128 of A-Z a-z 0-9 . _ : -"),
    number: argument("<value>", "whole number from 0 to 18446744073709551615"),
    node: flag("-n, --node <url>", "node to vote through [QUORATE_NODE]", httpUrl),
    all: toggle("-a, --all", "vote through every node of the local cluster that `dev up` started"),
    wait: toggle("-w, --wait", "follow the transaction to its end; exit code 1 if it is aborted"),
    timeout: flagOr(
      120,
      "-t, --timeout <seconds>",
      "how long to retry a busy node, and how long --wait waits",
      wholeNumber(1, 86_400),
    ),
  },
  examples: [
    "quorate vote tx-1 42 --all --wait",
    "quorate vote tx-2 7",
    "quorate vote tx-3 42 --node http://127.0.0.1:7702 --json",
  ],
  notes:
    "One vote decides nothing: each trustee votes through its own node. An id is used once.\nWith --all, the exit code is 1 when a node did not take its vote.",
  run: async ({ tx, number, node, all, wait, timeout }, out) => {
    const ballot = { ...checkVote(tx, number), timeout };
    const { txId } = ballot;
    if (all && node !== undefined) throw usageError("give --all or --node, not both");
    const clients = (all ? localNodeUrls() : [node]).map(nodeClientFrom);
    const casts = await Promise.allSettled(clients.map((client) => cast(client, ballot, out)));
    const taken = casts.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
    const failures = casts.flatMap((one) => (one.status === "rejected" ? [one.reason] : []));
    if (taken[0] === undefined)
      throw (
        failures[0] ??
        new CliError(`no local cluster is found; set QUORATE_CLUSTER_DIR, or: ${COMMAND} dev up`)
      );
    for (const failure of failures) out.warn(describeError(failure));
    const { client, receipt } = taken[0];
    const answer = all ? { votes: taken.map((one) => one.receipt) } : receipt;
    const lines = taken.map((one) => one.line).join("\n");
    if (wait) out.note(lines);
    else out.answer(answer, lines);
    if (!out.json && taken.every((one) => one.receipt.status === "COLLECTING"))
      await sayMissing(client, txId, out);
    if (!wait) return exitCodeIf(failures.length === 0);
    const end = await follow(client, txId, {
      timeoutMs: timeout * 1_000,
      onStatus: (now) => out.note(`${txId} is ${paintStatus(now.status, out.style)}`),
    });
    out.answer({ ...answer, transaction: end }, renderTransaction(end, out.dataStyle));
    return exitCodeIf(end.status === "CONFIRMED");
  },
});

export const COMMANDS = { vote };

async function cast(
  client: NodeClient,
  { txId, value, timeout }: { txId: string; value: string; timeout: number },
  out: Output,
) {
  let retries = 0;
  const onRetry = (error: ApiError): void => {
    // A person who has mistyped the URL must not wait for that.
    if (error.code === "UNREACHABLE") throw error;
    if (retries++ === 0) out.note(`${client.url}: ${error.code}; retrying for up to ${timeout} s`);
  };
  const retry = { retryMs: timeout * 1_000, onRetry };
  const receipt = await client.vote(txId, value, retry).catch((cause: unknown) => {
    if (!(cause instanceof ApiError) || /^(UNREACHABLE|PENDING)$/.test(cause.code)) throw cause;
    if (cause.receipt !== null) out.note(receiptLine(cause.receipt));
    const refused = `the vote was refused (${cause.code}) by ${client.url}`;
    throw new CliError(`${refused}: ${cause.message}`, { cause });
  });
  const state = `, status ${receipt.status ?? "unknown"}`;
  const line = `${receipt.nodeId} voted ${value} on ${txId}: ${receipt.outcome}${state}`;
  return { client, receipt, line };
}

/** Says how many more must vote, and what happens otherwise. Never rejects. */
export async function sayMissing(client: NodeClient, txId: string, out: Output): Promise<void> {
  try {
    const [tx, status] = await Promise.all([client.transaction(txId), client.status()]);
    if (tx?.status === "COLLECTING") out.note(missingVotes(tx, status));
  } catch (error) {
    out.warn(`${txId} needs more votes, and how many is unknown: ${describeError(error)}`);
  }
}

const loneNote = (tx: TransactionView): string =>
  isLone(tx) ? "; it waits for more votes and has no deadline yet" : "";

/** The arguments as ids, or all that is wrong with them, before any node is asked. */
function checkVote(tx: string, valueText: string) {
  const txId = parseTxId(tx);
  const value = parseValue(valueText);
  if (txId.ok && value.ok) return { txId: txId.value, value: value.value.toString() };
  throw usageErrors([txId, value].flatMap((result) => (result.ok ? [] : [result.error.message])));
}

/** Reports each status a transaction takes until a final one, and returns how it ended. */
export async function follow(
  client: NodeClient,
  txId: string,
  options: {
    readonly timeoutMs: number;
    readonly onStatus: (tx: TransactionView) => void;
    readonly signal?: AbortSignal | undefined;
  },
): Promise<TransactionView> {
  const deadlineMs = performance.now() + options.timeoutMs;
  let seen: TxStatus | null = null;
  let note = "";
  for (;;) {
    const leftMs = deadlineMs - performance.now();
    if (leftMs <= 0)
      throw new CliError(
        `${txId} has not ended after ${options.timeoutMs / 1_000} s: it is ${seen ?? "unknown"} at ${client.url}${note}`,
      );
    const other = TX_STATUSES.filter((status) => status !== seen);
    const tx = await client.transaction(txId, {
      until: other,
      timeoutMs: Math.min(leftMs, LONG_POLL_MS),
      signal: options.signal,
    });
    note = tx === null ? "" : loneNote(tx);
    if (tx === null || tx.status === seen) continue;
    seen = tx.status;
    options.onStatus(tx);
    if (FINAL_STATUSES.includes(tx.status)) return tx;
  }
}

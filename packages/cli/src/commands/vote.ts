import { ApiError, type NodeClient, type TransactionView } from "@quorate/api";
import { parseTxId, parseValue, TX_STATUSES, type TxStatus } from "@quorate/core";
import { nodeClientFrom } from "../clients.ts";
import { argument, command, flag, flagOr, toggle } from "../command.ts";
import { CliError, exitCodeIf, usageErrors } from "../failure.ts";
import { httpUrl, wholeNumber } from "../options.ts";
import { receiptLine } from "../render/receipts.ts";
import { isLone, paintStatus, renderTransaction } from "../render/transaction.ts";

const LONG_POLL_MS = 10_000;

/** Where a transaction has arrived when it ends. */
const FINAL_STATUSES: readonly TxStatus[] = ["CONFIRMED", "ABORTED_BYZANTINE"];

const vote = command({
  inputs: {
    tx: argument("<tx>", "transaction id: 1 to 128 of A-Z a-z 0-9 . _ : -"),
    number: argument("<value>", "whole number from 0 to 18446744073709551615"),
    node: flag("-n, --node <url>", "node to vote through [QUORATE_NODE]", httpUrl),
    wait: toggle("-w, --wait", "follow the transaction to its end; exit code 1 if it is aborted"),
    timeout: flagOr(
      120,
      "-t, --timeout <seconds>",
      "how long to retry a busy node, and how long --wait waits",
      wholeNumber(1, 86_400),
    ),
  },
  examples: [
    "quorate vote tx-1 42",
    "quorate vote tx-1 42 --node http://127.0.0.1:7702 --wait",
    "quorate vote tx-1 42 --json",
  ],
  run: async ({ tx, number, node, wait, timeout }, out) => {
    const { txId, value } = checkVote(tx, number);
    const client = nodeClientFrom(node);
    let retries = 0;
    const onRetry = (error: ApiError): void => {
      // A person who has mistyped the URL must not wait for that.
      if (error.code === "UNREACHABLE") throw error;
      if (retries++ === 0)
        out.note(`${client.url}: ${error.code}; retrying for up to ${timeout} s`);
    };
    const retry = { retryMs: timeout * 1_000, onRetry };
    const receipt = await client.vote(txId, value, retry).catch((cause: unknown) => {
      if (!(cause instanceof ApiError) || /^(UNREACHABLE|PENDING)$/.test(cause.code)) throw cause;
      if (cause.receipt !== null) out.note(receiptLine(cause.receipt));
      const refused = `the vote was refused (${cause.code}) by ${client.url}`;
      throw new CliError(`${refused}: ${cause.message}`, { cause });
    });
    const line = `${receipt.nodeId} voted ${receipt.value} on ${receipt.txId}: ${receipt.outcome}`;
    if (!wait) return out.answer(receipt, `${line}, status ${receipt.status ?? "unknown"}`);
    out.note(line);
    const end = await follow(client, txId, {
      timeoutMs: timeout * 1_000,
      onStatus: (now) =>
        out.note(`${txId} is ${paintStatus(now.status, out.style)}${loneNote(now)}`),
    });
    out.answer({ ...receipt, transaction: end }, renderTransaction(end, out.dataStyle));
    return exitCodeIf(end.status === "CONFIRMED");
  },
});

export const COMMANDS = { vote };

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

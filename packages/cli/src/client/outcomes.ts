import { ApiError, type OutcomeEntry, type OutcomePage } from "@quorate/api";
import { nodeClientFrom } from "../shell/clients.ts";
import { command, flag, toggle, type ValuesOf } from "../shell/command.ts";
import { exitCodeIf, usageError } from "../shell/failure.ts";
import { NODE } from "../shell/options.ts";
import { streamingTable } from "../shell/table.ts";
import type { Output } from "../shell/terminal.ts";

const INPUTS = {
  after: flag("--after <cursor>", "continue after the outcome that has this cursor"),
  follow: toggle("-f, --follow", "wait for new outcomes, also while the node is down"),
  node: NODE,
};

/** Each heading with its column's initial width. */
const COLUMNS = { KIND: 6, ID: 20, "VALUE OR REASON": 20, BLOCK: 8, CURSOR: 0 };
/** How often the command repeats a message about the same failure or wait, in ms. */
const WARN_AGAIN_MS = 60_000;

const outcomes = command({
  inputs: INPUTS,
  json: "print JSON Lines: one outcome on each line, with all its fields",
  examples: [
    "quorate outcomes",
    "quorate outcomes --follow",
    "quorate outcomes --json --after CURSOR",
  ],
  notes: `It reads one node's outcome feed: each final result and each final abort once, in an order that
never changes at that node. A cursor is valid only at the node that gave it out.
Use it to keep an application up to date. "quorate export" is for reports: it reads the whole
history from the ledger or the submitter, lists no aborts, and can't follow.
Without --follow it ends when the node has caught up, or with exit code 1 if the feed is stalled
or may lack outcomes. The exit code is also 1 if it has listed a forged outcome.`,
  run: async (given, out) => {
    try {
      return await print(read(given, out), out);
    } catch (error) {
      const isMalformed = error instanceof ApiError && error.code === "CURSOR_INVALID";
      if (!isMalformed) throw error;
      throw usageError(
        "--after is not a cursor of the outcome feed: pass an outcome's cursor unchanged, or omit --after to read from the start",
      );
    }
  },
});

export const COMMANDS = { outcomes };

function read(
  { node, after, follow }: ValuesOf<typeof INPUTS>,
  out: Output,
): AsyncIterable<OutcomeEntry> {
  const client = nodeClientFrom(node);
  if (!follow)
    return client.outcomes({ after, follow: false, retryMs: 0, onStatus: explainWait(out) });
  let warnedLacking: string | null = null;
  const onStatus = ({ lacking }: Pick<OutcomePage, "lacking">): void => {
    if (lacking !== null && lacking !== warnedLacking) out.warn(lacking);
    warnedLacking = lacking;
  };
  let warnedAtMs = Number.NEGATIVE_INFINITY;
  let warnedCode = "";
  const onRetry = ({ code, message }: ApiError): void => {
    if (code === warnedCode && performance.now() - warnedAtMs < WARN_AGAIN_MS) return;
    warnedAtMs = performance.now();
    warnedCode = code;
    out.warn(`${message}; retrying`);
  };
  return client.outcomes({ after, retryMs: Number.POSITIVE_INFINITY, onRetry, onStatus });
}

/** Says why the command has not ended. A single page that waits is usual on a busy node. */
function explainWait(out: Output): (status: Pick<OutcomePage, "waiting">) => void {
  let wasWaiting = false;
  let toldAtMs = Number.NEGATIVE_INFINITY;
  return ({ waiting }) => {
    if (waiting && wasWaiting && performance.now() - toldAtMs >= WARN_AGAIN_MS) {
      toldAtMs = performance.now();
      out.note(`waiting for the node to catch up: ${waiting}`);
    }
    wasWaiting = Boolean(waiting);
  };
}

/** @returns the exit code */
async function print(feed: AsyncIterable<OutcomeEntry>, out: Output): Promise<number> {
  const linesOf = streamingTable(COLUMNS, out.dataStyle.bold);
  let count = 0;
  let hasForgery = false;
  for await (const outcome of feed) {
    out.data(out.json ? JSON.stringify(outcome) : linesOf(cellsOf(outcome)));
    count++;
    hasForgery ||= outcome.forged;
    if (outcome.forged)
      out.warn(
        `${outcome.txId ?? outcome.key} has both a record and a final abort, so trustees' keys were misused. Do not act on its ${outcome.kind}, and tell the operator`,
      );
    await out.flush?.();
    if (out.isClosed?.()) return exitCodeIf(!hasForgery);
  }
  if (!out.json) out.note(`outcomes: ${count}`);
  return exitCodeIf(!hasForgery);
}

function cellsOf(outcome: OutcomeEntry): readonly string[] {
  const { kind, txId, key, value, reason, chain, cursor } = outcome;
  return [
    outcome.forged ? `FORGED ${kind}` : kind,
    txId ?? key,
    value ?? reason ?? "-",
    chain?.blockNumber ?? "-",
    cursor,
  ];
}

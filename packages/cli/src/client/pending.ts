import type { NodeClient, PendingEntry, PendingPage } from "@quorate/api";
import { formatDuration } from "@quorate/platform/settings/duration";
import { nodeClientFrom } from "../shell/clients.ts";
import { command, flag } from "../shell/command.ts";
import { COMMAND } from "../shell/command-name.ts";
import { NODE, wholeNumber } from "../shell/options.ts";
import { table } from "../shell/table.ts";
import type { Style } from "../shell/terminal.ts";
import { paintStatus } from "./render/transaction.ts";
import { readPatiently } from "./voting/look-up.ts";

/** A node's maximum page size for the ids that await its vote. */
const PAGE = 1_000;

const INCOMPLETE =
  "this list may be incomplete: the node keeps only a bounded number of other trustees' values, and of attempts that timed out. Give the values that your own records have, and list again";

const pending = command({
  inputs: {
    limit: flag(
      "-l, --limit <count>",
      "maximum number of entries, the most urgent first",
      wholeNumber(1, 100_000),
    ),
    node: NODE,
  },
  examples: ["quorate pending", "quorate pending --json | jq -r '.pending[] | .question // .txId'"],
  notes: `It lists the questions and plain ids for which other trustees have a value, and this one has none.
It also lists the disputed questions for which this trustee must correct or confirm its value.
A decided id is listed until its deadline: without a vote by then, the trustee counts as absent.
The others' values are left out, because each trustee must work out its own.
Answer a question with: quorate ask NAME VALUE`,
  run: async ({ limit, node }, out) => {
    const client = nodeClientFrom(node);
    const found = await listPending(client, limit);
    const { nodeId, total, complete, pending: shown } = found;
    const rows = shown.map((tx) => [
      tx.isQuestion ? (tx.question ?? tx.txId) : tx.txId,
      statusOf(tx, out.dataStyle),
      timeLeft(tx),
      tx.voters.join(", "),
    ]);
    const none = `nothing ${complete === false ? "that this node knows of " : ""}awaits the vote of ${nodeId}`;
    out.answer(
      found,
      rows.length === 0
        ? none
        : table(["QUESTION OR ID", "STATUS", "DEADLINE", "HAVE A VALUE"], rows, out.dataStyle.dim),
    );
    if (complete === false) out.warn(INCOMPLETE);
    if (shown.length < total) out.note(`and ${total - shown.length} more`);
    // `ask NAME:1` would open another question, and wait for it without a limit.
    const attempt = shown.find(({ question, isQuestion }) => question !== null && !isQuestion);
    const asked = shown.find(({ isQuestion, dissenters }) => isQuestion && !dissenters);
    const disputed = shown.find(({ dissenters }) => dissenters);
    if (attempt !== undefined && !out.json)
      out.note(
        `If ${attempt.txId} is an attempt of a question, answer with: ${COMMAND} ask ${attempt.question} VALUE`,
      );
    else if (asked !== undefined && !out.json)
      out.note(`Answer a question with: ${COMMAND} ask ${asked.question} VALUE`);
    if (disputed !== undefined && !out.json)
      out.note(`See what a dispute needs with: ${COMMAND} status ${disputed.question}`);
    const status = await readPatiently(() => client.status());
    if (status.trustees.some((trustee) => trustee.nodeId === nodeId && trustee.banned))
      out.warn(`${nodeId} is banned, and can't vote`);
  },
});

export const COMMANDS = { pending };

/** Reads the ids that lack this trustee's vote, the most urgent first. */
async function listPending(
  client: NodeClient,
  limit = Number.POSITIVE_INFINITY,
): Promise<Omit<PendingPage, "next">> {
  const found: PendingEntry[] = [];
  let complete = true;
  for (let after: string | undefined; ;) {
    const query = { after, limit: Math.min(PAGE, limit - found.length) };
    const page = await readPatiently(() => client.pending(query));
    const { nodeId, total, pending, next } = page;
    complete &&= page.complete !== false;
    found.push(...pending);
    if (next === null || found.length >= limit) return { nodeId, total, complete, pending: found };
    after = next;
  }
}

function statusOf(
  { isQuestion, openedAt, status, dissenters }: PendingEntry,
  style: Style,
): string {
  if (dissenters !== undefined) return style.warn(`disputed by ${dissenters.join(", ")}`);
  return isQuestion && openedAt === null ? "question" : paintStatus(status, style);
}

function timeLeft({ status, deadlineAt }: PendingEntry): string {
  if (status === "ABORTED_BYZANTINE") return "timed out: ask the question";
  if (deadlineAt === null) return "none yet";
  const seconds = Math.floor((Date.parse(deadlineAt) - Date.now()) / 1_000);
  return seconds > 0 ? `in ${formatDuration(seconds * 1_000)}` : "now";
}

import type { NodeClient, TransactionView } from "@quorate/api";
import { formatDuration } from "@quorate/platform/settings/duration";
import { nodeClientFrom } from "../shell/clients.ts";
import { command, flag } from "../shell/command.ts";
import { CliError } from "../shell/failure.ts";
import { NODE, wholeNumber } from "../shell/options.ts";
import { table } from "../shell/table.ts";
import { paintStatus } from "./render/transaction.ts";
import { readPatiently } from "./voting/look-up.ts";

interface Pending {
  readonly txId: string;
  readonly status: TransactionView["status"];
  readonly openedAt: string | null;
  readonly deadlineAt: string | null;
  readonly voters: readonly string[];
}

/** A node's maximum page size for transactions. */
const PAGE = 200;

const pending = command({
  inputs: {
    limit: flag(
      "-l, --limit <count>",
      "maximum number of ids, the most urgent first",
      wholeNumber(1, 100_000),
    ),
    node: NODE,
  },
  examples: ["quorate pending", "quorate pending --json | jq -r '.pending[].txId'"],
  notes: `A decided id is listed until its deadline: without a vote by then, the trustee counts as absent.
The others' values are left out, because each trustee must work out its own.`,
  run: async ({ limit, node }, out) => {
    const client = nodeClientFrom(node);
    const status = await client.status();
    if (status.checks.some(({ name, ok }) => !ok && (name === "etcd" || name === "log")))
      throw new CliError(
        `${client.url} can't read the current votes, so its list would be stale: see \`quorate status\``,
      );
    const { nodeId } = status;
    const all = await listPending(client, nodeId);
    const shown = all.slice(0, limit);
    const rows = shown.map((tx) => [
      tx.txId,
      paintStatus(tx.status, out.dataStyle),
      timeLeft(tx),
      tx.voters.join(", "),
    ]);
    out.answer(
      { nodeId, total: all.length, pending: shown },
      rows.length === 0
        ? `nothing awaits the vote of ${nodeId}`
        : table(["ID", "STATUS", "DEADLINE", "VOTED"], rows, out.dataStyle.dim),
    );
    if (shown.length < all.length) out.note(`and ${all.length - shown.length} more`);
    if (status.trustees.some((trustee) => trustee.nodeId === nodeId && trustee.banned))
      out.warn(`${nodeId} is banned, and can't vote`);
  },
});

export const COMMANDS = { pending };

/**
 * Lists the ids that lack this trustee's vote. It reads only the ids in the node's memory, whose
 * number does not grow with the cluster's age.
 */
async function listPending(client: NodeClient, nodeId: string): Promise<Pending[]> {
  const found: Pending[] = [];
  let after: string | undefined;
  do {
    const page = await readPatiently(() => client.transactions({ after, limit: PAGE }));
    for (const tx of page.transactions) {
      const { txId, status, openedAt, deadlineAt } = tx;
      const voters = tx.votes.map((vote) => vote.nodeId);
      if (awaitsVotes(tx) && !voters.includes(nodeId))
        found.push({ txId, status, openedAt, deadlineAt, voters });
    }
    after = page.next ?? undefined;
  } while (after !== undefined);
  // The node lists the newest first. Reverse the list, so that among equal deadlines the oldest is
  // first.
  return found.reverse().sort((a, b) => deadlineMsOf(a) - deadlineMsOf(b));
}

function awaitsVotes({ status, archived, deadlineAt }: TransactionView): boolean {
  if (status === "COLLECTING") return true;
  if (archived || status === "ABORTED_BYZANTINE") return false;
  return deadlineAt !== null && Date.parse(deadlineAt) > Date.now();
}

const deadlineMsOf = ({ deadlineAt }: Pending): number =>
  deadlineAt === null ? Number.MAX_SAFE_INTEGER : Date.parse(deadlineAt);

function timeLeft(tx: Pending): string {
  if (tx.deadlineAt === null) return "none yet";
  const seconds = Math.floor((deadlineMsOf(tx) - Date.now()) / 1_000);
  return seconds > 0 ? `in ${formatDuration(seconds * 1_000)}` : "now";
}

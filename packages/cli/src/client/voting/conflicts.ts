import type { NodeClient, NodeStatus, TransactionView } from "@quorate/api";
import { formatValue } from "@quorate/core";
import { CliError } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";
import { lookUp } from "./look-up.ts";
import { listSome, progressOf } from "./progress.ts";

interface Ballot {
  readonly txId: string;
  readonly value: bigint;
  readonly line?: number;
}

export interface Conflict {
  readonly txId: string;
  readonly line: number | undefined;
  /** The node would refuse this vote, so it can do no harm. */
  readonly refused: boolean;
  readonly message: string;
}

const READS_AT_ONCE = 16;

/** Compares intended votes with the votes that the node has recorded so far. Casts nothing. */
export async function findConflicts(
  client: NodeClient,
  ballots: readonly Ballot[],
  out: Output,
): Promise<Conflict[]> {
  const status = await client.status();
  const progress = progressOf(out);
  const conflicts: Conflict[] = [];
  for (let from = 0; from < ballots.length; from += READS_AT_ONCE) {
    const some = ballots.slice(from, from + READS_AT_ONCE);
    const found = await Promise.all(some.map((ballot) => conflictOf(client, ballot, status)));
    conflicts.push(...found.filter((conflict) => conflict !== null));
    progress(`compared ${from + some.length} of ${ballots.length} with the recorded votes`);
  }
  return conflicts;
}

async function conflictOf(
  client: NodeClient,
  { txId, value, line }: Ballot,
  status: NodeStatus,
): Promise<Conflict | null> {
  const tx = await lookUp(client, txId);
  if (tx === null) return null;
  const wanted = value.toString();
  if (tx.status === "ARCHIVED" || tx.archived)
    return tx.value === wanted
      ? null
      : { txId, line, refused: true, message: usedBefore(txId, tx.value) };
  const own = tx.votes.find(({ nodeId }) => nodeId === status.nodeId);
  if (own?.value === wanted) return null;
  if (own !== undefined) {
    const message = `${status.nodeId} has voted ${formatValue(own.value)} on ${txId} already, and can't change that`;
    return { txId, line, refused: true, message };
  }
  const message = describeDissent(tx, wanted, status);
  return message === null ? null : { txId, line, refused: false, message };
}

/** The message for an id that is archived without the value that the user wants to vote. */
export function usedBefore(txId: string, value: string | null): string {
  const end =
    value === null ? "has no known value (see quorate tx)" : `has the value ${formatValue(value)}`;
  return `${txId} is archived and ${end}; an id is used once`;
}

/**
 * Describes the risk of voting against the other value with the most votes. Null if there is no
 * other value, or the voter's value has already won.
 */
function describeDissent(tx: TransactionView, value: string, status: NodeStatus): string | null {
  if (tx.value === value) return null;
  const others = tx.votes.filter(
    (vote) => vote.value !== value && !tx.offenders.includes(vote.nodeId),
  );
  const [strongest] = [...Map.groupBy(others, (vote) => vote.value)].sort(
    ([, a], [, b]) => b.length - a.length,
  );
  if (strongest === undefined) return null;
  const [rival, { length: count }] = strongest;
  const { nodeId, threshold, totalNodes } = status;
  const fact = `${count} of the trustees voted ${formatValue(rival)} on ${tx.txId}. Voting ${formatValue(value)}`;
  // A dissenter is banned only if the threshold is a majority. For an id of an earlier charter, the
  // threshold is unknown here.
  if (tx.epoch !== status.epoch) return `${fact} may get ${nodeId} banned`;
  if (2 * threshold <= totalNodes) return `${fact} may abort the id`;
  if (count >= threshold) return `${fact} gets ${nodeId} banned`;
  return `${fact} gets ${nodeId} banned if their number reaches ${threshold}`;
}

/** Shows the conflicts, if there are any, and asks once. @throws CliError unless the answer is yes */
export async function confirmConflicts(conflicts: readonly Conflict[], out: Output): Promise<void> {
  if (conflicts.length === 0) return;
  // The list is truncated, so sort votes that risk a ban before those that are harmlessly refused.
  out.warn(listSome(conflicts.toSorted((a, b) => Number(a.refused) - Number(b.refused))));
  if (!(await out.confirm("A vote can't be taken back. Vote anyway?")))
    throw new CliError("no vote was cast");
}

/** Prints the result of `--dry-run`. */
export function answerDryRun(
  votes: number,
  conflicts: readonly Conflict[],
  out: Output,
  more: object,
): void {
  const summary = `${votes} checked, ${conflicts.length} in conflict with recorded votes; no vote was cast`;
  out.answer(
    { dryRun: true, votes, ...more, conflicts },
    `${listSome(conflicts)}\n${summary}`.trim(),
  );
}

import type { NodeClient, NodeStatus, TransactionView } from "@quorate/api";
import { formatValue } from "@quorate/core";
import { requireConsent } from "../../shell/consent.ts";
import type { Output } from "../../shell/terminal.ts";
import { type Archived, lookUpEach } from "./look-up.ts";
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
  /** Another value is on its way to the chain, or there already, so this vote can't stop it. */
  readonly late?: true;
  readonly message: string;
}

/** Compares intended votes with the votes that the node has recorded so far. Casts nothing. */
export async function findConflicts(
  client: NodeClient,
  ballots: readonly Ballot[],
  out: Output,
): Promise<Conflict[]> {
  const status = await client.status();
  const progress = progressOf(out);
  const conflicts: Conflict[] = [];
  let compared = 0;
  for await (const { vote, tx } of lookUpEach(client, ballots)) {
    const conflict = conflictOf(vote, tx, status);
    if (conflict !== null) conflicts.push(conflict);
    progress(`compared ${++compared} of ${ballots.length} with the recorded votes`);
  }
  return conflicts;
}

function conflictOf(
  { txId, value, line }: Ballot,
  tx: TransactionView | Archived | null,
  status: NodeStatus,
): Conflict | null {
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
  if (message === null) return null;
  const late = tx.status === "SUBMITTED" || tx.status === "CONFIRMED";
  return { txId, line, refused: false, ...(late && { late }), message };
}

/** The message for an id whose result is not the value that the user has voted. */
export function outvoted(txId: string, voted: bigint | string, result: string | null): string {
  const winner = result === null ? "a value that this node does not know" : formatValue(result);
  return `${txId} is confirmed with ${winner}, and not with this vote's ${formatValue(voted)}`;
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

/**
 * Shows the conflicts, if there are any, and asks once.
 *
 * Without a terminal only late votes are refused. Dissent on an open id is cast as ordered: it is how
 * an honest trustee stops a wrong value, and one faulty trustee that votes first must not be able to
 * silence every script.
 * @throws CliError unless the votes may be cast
 */
export async function confirmConflicts(found: readonly Conflict[], out: Output): Promise<void> {
  const conflicts = out.isInteractive === true ? found : found.filter(({ late }) => late);
  if (conflicts.length === 0) return;
  // The list is truncated, so sort votes that risk a ban before those that are harmlessly refused.
  const risk = listSome(conflicts.toSorted((a, b) => Number(a.refused) - Number(b.refused)));
  const question = "A vote can't be taken back. Vote anyway?";
  await requireConsent({ risk, question, undone: "no vote was cast", flag: "--yes" }, out);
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

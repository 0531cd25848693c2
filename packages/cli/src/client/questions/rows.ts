import type { NodeClient } from "@quorate/api";
import { attemptOf, LIMITS, parseQuestionName, type TxId } from "@quorate/core";
import { usageError } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";
import { firstAnswering } from "../voting/look-up.ts";
import { Remarks } from "../voting/progress.ts";
import { nameOfInput, readValueFile } from "../voting/value-inputs.ts";

/** A value for a question, from the command line or from a row of a file. */
export interface Row {
  /** The question's name. The field is that of a file's votes, so that a million need no copy. */
  readonly txId: string;
  readonly value: bigint;
  readonly line?: number;
}

/** Reads and checks a whole file of questions. The rows are in the order of their names. */
export async function readRows(
  given: Parameters<typeof readValueFile>[0],
  clients: readonly NodeClient[],
  out: Output,
): Promise<readonly Row[]> {
  const { status } = await firstAnswering(clients);
  const { votes } = await readValueFile(given, status, out);
  const problems = new Remarks();
  for (const { txId, line } of votes) {
    const message = problemOfName(txId, votes);
    if (message !== null) problems.add({ line, message });
  }
  if (problems.count === 0) return votes;
  throw usageError(`no vote was cast from ${nameOfInput(given.file)}:\n${problems.toString()}`);
}

/** Finds the mistakes that the file alone shows, so that no part of such a file is given. */
function problemOfName(txId: TxId, rows: readonly Row[]): string | null {
  // An id may be three characters longer than a name.
  const name = parseQuestionName(txId);
  if (!name.ok) return name.error.message;
  const other = attemptOf(txId)?.name;
  if (other === undefined || !hasName(rows, other)) return null;
  return `${txId} is the id of an attempt of this file's question ${other}, so a reader could take one result for the other. Use a name that does not end in :1 to :${LIMITS.questionAttemptsMax}`;
}

/** A binary search, because a set of a million names would take tens of MiB. */
function hasName(sorted: readonly Row[], name: string): boolean {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle]?.txId ?? name) < name) low = middle + 1;
    else high = middle;
  }
  return sorted[low]?.txId === name;
}

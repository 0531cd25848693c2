import type { NodeClient } from "@quorate/api";
import { attemptOf, LIMITS, parseQuestionName, type TxId } from "@quorate/core";
import type { VoteFile } from "@quorate/platform/files/votes";
import { usageError } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";
import { firstAnswering } from "../voting/look-up.ts";
import { Remarks } from "../voting/progress.ts";
import { nameOfInput, readValueFile } from "../voting/value-inputs.ts";

/** A value for a question, from the command line or from a row of a file. */
export interface Row {
  /** The question's name. The field is that of a file's votes. */
  readonly txId: string;
  readonly value: bigint;
  readonly line?: number;
}

/** The rows of one command. A file's rows are not in memory, so read a batch at a time. */
export interface Rows {
  readonly length: number;
  /** A range of the rows, in the order of their names. */
  slice(from: number, to: number): readonly Row[];
  inFileOrder(): IteratorObject<Row>;
}

export function oneRow(row: Row): Rows {
  return {
    length: 1,
    slice: (from, to) => [row].slice(from, to),
    inFileOrder: () => [row].values(),
  };
}

/** Reads and checks a whole file of questions. */
export async function readRows(
  given: Parameters<typeof readValueFile>[0],
  clients: readonly NodeClient[],
  out: Output,
): Promise<Rows> {
  const { status } = await firstAnswering(clients);
  const { votes } = await readValueFile(given, status, out);
  const problems = new Remarks();
  for (const { txId, line } of votes.inFileOrder()) {
    const message = problemOfName(txId, votes);
    if (message !== null) problems.add({ line, message });
  }
  if (problems.count === 0) return votes;
  throw usageError(`no vote was cast from ${nameOfInput(given.file)}:\n${problems.toString()}`);
}

/** Finds the mistakes that the file alone shows, so that no part of such a file is given. */
function problemOfName(txId: TxId, votes: VoteFile["votes"]): string | null {
  // An id may be three characters longer than a name.
  const name = parseQuestionName(txId);
  if (!name.ok) return name.error.message;
  const other = attemptOf(txId)?.name;
  if (other === undefined || votes.get(other) === undefined) return null;
  return `${txId} is the id of an attempt of this file's question ${other}, so a reader could take one result for the other. Use a name that does not end in :1 to :${LIMITS.questionAttemptsMax}`;
}

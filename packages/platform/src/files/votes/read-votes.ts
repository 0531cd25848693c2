import {
  err,
  formatValue,
  messageOf,
  numberMistakeIn,
  ok,
  parseTxId,
  parseValueInput,
  type Result,
  type ValueBits,
} from "@quorate/core";
import { type CsvOptions, PROBLEMS_SHOWN_MAX, type Row } from "../rows/layout.ts";
import { readRows } from "../rows/read-rows.ts";
import { type Bytes, evenChunks, InputError } from "../rows/stream.ts";
import { textBlocksOf, withinLimit } from "../rows/text-blocks.ts";
import { type ColumnNames, voteLayout } from "./columns.ts";
import { type FileVote, VoteTable } from "./vote-table.ts";

export interface VoteFile {
  /** One vote per id. */
  readonly votes: VoteTable;
  /** The number of rows that repeat an earlier id with the same value. */
  readonly duplicates: number;
}

interface ReadOptions extends ColumnNames, CsvOptions {
  readonly valueBits: ValueBits;
}

/** Maximum votes in a file. `quorate vote` keeps them all in memory. */
const VOTES_MAX = 1_000_000;

/**
 * Reads and validates a whole CSV or JSON Lines file of votes. If any row has a problem, no votes
 * are returned.
 */
export async function readVotes(
  bytes: Bytes,
  options: ReadOptions,
): Promise<Result<VoteFile, readonly string[]>> {
  const votes = new VoteTable();
  const problems: string[] = [];
  let badRows = 0;
  let validRows = 0;
  try {
    // A file that is too large is refused before any row is parsed.
    const text = textBlocksOf(votes.spool(evenChunks(withinLimit(bytes))));
    await readRows(text, voteLayout(options), options, (row) => {
      const vote = parseRow(row, options.valueBits);
      const problem = vote.ok ? addTo(votes, vote.value) : vote.error;
      if (problem === null) validRows++;
      else if (++badRows <= PROBLEMS_SHOWN_MAX) problems.push(`line ${row.line}: ${problem}`);
      if (votes.length > VOTES_MAX)
        throw new InputError(`it has more than ${VOTES_MAX} votes: split it`);
    });
    votes.sort();
  } catch (error) {
    problems.push(problemOf(error));
  }
  if (badRows > PROBLEMS_SHOWN_MAX) problems.push(`and ${badRows - PROBLEMS_SHOWN_MAX} more`);
  if (problems.length === 0 && votes.length > 0)
    return ok({ votes, duplicates: validRows - votes.length });
  votes.close();
  return err(problems.length > 0 ? problems : ["it holds no votes"]);
}

/** @throws the error, unless the input or the temporary file has caused it */
function problemOf(error: unknown): string {
  if (error instanceof InputError) return error.message;
  if ((error as NodeJS.ErrnoException).code !== "ERR_SQLITE_ERROR") throw error;
  return `it needs a temporary file of about its size, which can't be written (${messageOf(error)}): set TMPDIR to a folder with room`;
}

function parseRow({ line, cells }: Row, valueBits: ValueBits): Result<FileVote, string> {
  if (!cells.ok) return cells;
  const [id, text = ""] = cells.value;
  const txId = parseTxId(id);
  if (!txId.ok) return err(txId.error.message);
  const value = parseValueInput(text, valueBits);
  if (!value.ok) return err(explainValue(text) ?? value.error.message);
  return ok({ txId: txId.value, value: value.value, line });
}

/** @returns the problem if an earlier row has another value for the id, or else null */
function addTo(votes: VoteTable, vote: FileVote): string | null {
  const { txId, value } = vote;
  const first = votes.add(vote) ? undefined : votes.get(txId);
  if (first === undefined || first.value === value) return null;
  return `${txId} has two values, ${formatValue(value)} here and ${formatValue(first.value)} on line ${first.line}: keep one`;
}

function explainValue(text: string): string | null {
  if (text === "") return "the value is empty: to abstain, remove the row";
  const mistake = numberMistakeIn(text);
  return mistake === null ? null : `the value ${JSON.stringify(text)} ${mistake}`;
}

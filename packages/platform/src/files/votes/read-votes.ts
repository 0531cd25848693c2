import {
  err,
  formatValue,
  numberMistakeIn,
  ok,
  parseTxId,
  parseValueInput,
  type Result,
  type TxId,
  type Value,
  type ValueBits,
} from "@quorate/core";
import { type CsvOptions, PROBLEMS_SHOWN_MAX, type Row } from "../rows/layout.ts";
import { readRows } from "../rows/read-rows.ts";
import { type Bytes, InputError } from "../rows/stream.ts";
import { textBlocksOf, withinLimit } from "../rows/text-blocks.ts";
import { type ColumnNames, voteLayout } from "./columns.ts";

export interface FileVote {
  readonly txId: TxId;
  readonly value: Value;
  /** The line on which the vote's row begins, starting at 1. */
  readonly line: number;
}

export interface VoteFile {
  /**
   * One vote per id, sorted by id, so that all trustees cast them in the same order however their
   * files are sorted.
   */
  readonly votes: readonly FileVote[];
  /** The number of rows that repeat an earlier id with the same value. */
  readonly duplicates: number;
}

interface ReadOptions extends ColumnNames, CsvOptions {
  readonly valueBits: ValueBits;
}

/** Maximum votes in a file. All stay in memory, so that exactly the validated votes are cast. */
const VOTES_MAX = 1_000_000;

/**
 * Reads and validates a whole CSV or JSON Lines file of votes. If any row has a problem, no votes
 * are returned.
 */
export async function readVotes(
  bytes: Bytes,
  options: ReadOptions,
): Promise<Result<VoteFile, readonly string[]>> {
  const votes = new Map<TxId, FileVote>();
  const problems: string[] = [];
  let badRows = 0;
  let duplicates = 0;
  try {
    // A file that is too large is refused before any row is parsed.
    const chunks = await Array.fromAsync(withinLimit(bytes));
    await readRows(textBlocksOf(drained(chunks)), voteLayout(options), options, (row) => {
      const vote = checkRow(row, options.valueBits, votes);
      if (!vote.ok) {
        if (++badRows <= PROBLEMS_SHOWN_MAX) problems.push(`line ${row.line}: ${vote.error}`);
      } else if (votes.has(vote.value.txId)) duplicates++;
      else votes.set(vote.value.txId, vote.value);
      if (votes.size > VOTES_MAX)
        throw new InputError(`it has more than ${VOTES_MAX} votes: split it`);
    });
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    problems.push(error.message);
  }
  if (badRows > PROBLEMS_SHOWN_MAX) problems.push(`and ${badRows - PROBLEMS_SHOWN_MAX} more`);
  if (problems.length > 0) return err(problems);
  if (votes.size === 0) return err(["it holds no votes"]);
  const sorted = [...votes.values()].sort((a, b) => (a.txId < b.txId ? -1 : 1));
  return ok({ votes: sorted, duplicates });
}

/** Lets go of each chunk once it is read, so that the bytes and the votes are not both in memory. */
function* drained(chunks: Uint8Array[]): Generator<Uint8Array> {
  for (let chunk = chunks.shift(); chunk !== undefined; chunk = chunks.shift()) yield chunk;
}

function checkRow(
  { line, cells }: Row,
  valueBits: ValueBits,
  earlier: ReadonlyMap<TxId, FileVote>,
): Result<FileVote, string> {
  if (!cells.ok) return cells;
  const [id, text = ""] = cells.value;
  const txId = parseTxId(id);
  if (!txId.ok) return err(txId.error.message);
  const value = parseValueInput(text, valueBits);
  if (!value.ok) return err(explainValue(text) ?? value.error.message);
  const first = earlier.get(txId.value);
  if (first !== undefined && first.value !== value.value)
    return err(
      `${txId.value} has two values, ${formatValue(value.value)} here and ${formatValue(first.value)} on line ${first.line}: keep one`,
    );
  return ok({ txId: txId.value, value: value.value, line });
}

function explainValue(text: string): string | null {
  if (text === "") return "the value is empty: to abstain, remove the row";
  const mistake = numberMistakeIn(text);
  return mistake === null ? null : `the value ${JSON.stringify(text)} ${mistake}`;
}

import {
  err,
  formatValue,
  ok,
  parseTxId,
  parseValueInput,
  type Result,
  type TxId,
  type Value,
  type ValueBits,
} from "@quorate/core";
import {
  type CsvOptions,
  HEAD_LINES,
  PROBLEMS_SHOWN_MAX,
  ROW_CHARS_MAX,
  ROW_TOO_LONG,
  type Row,
} from "./columns.ts";
import { readCsvRows } from "./csv-rows.ts";
import { readJsonRows } from "./json-rows.ts";
import { type Bytes, InputError, textOf } from "./stream.ts";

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

interface ReadOptions extends CsvOptions {
  readonly valueBits: ValueBits;
}

/** Maximum votes in a file. All stay in memory, so that exactly the validated votes are cast. */
const VOTES_MAX = 1_000_000;
const BLANK_OR_COMMENT = /^\s*(?:$|\/\/|#)/;

/** Ways in which spreadsheets mangle numbers, each with its advice. The first match is used. */
const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [
    /^\d[\d.,]*e[+-]\d+$|^\d[.,]\d+e\d+$/i,
    "is in scientific notation, which loses digits: export the column as text, with every digit",
  ],
  [
    /^\d+(?:[.,'’_\s]\d+)+$/,
    "has a separator, which may mean thousands or decimals: write a whole number in digits only",
  ],
  [/^(?=.*[a-f])[\da-f]{32,64}$/i, "looks hexadecimal: write 0x before it"],
];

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
    readRows(await textOf(bytes), options, (row) => {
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

/** Detects CSV or JSON Lines from the content, because standard input has no file name. */
function readRows(text: string, options: CsvOptions, take: (row: Row) => void): void {
  if (text.trim() === "") return;
  refuseLongLines(text);
  const head = text.split("\n", HEAD_LINES).map((line) => line.trim());
  if (/^(?:[[{]$|\[\s*[{[\]])/.test(head.find((line) => line !== "") ?? ""))
    throw new InputError(
      "the file is JSON, but not JSON Lines: write one object on each line, as jq -c '.[]' does for a list",
    );
  if (head.find((line) => !BLANK_OR_COMMENT.test(line))?.startsWith("{"))
    readJsonRows(text, options, take);
  else readCsvRows(text, options, take);
}

function refuseLongLines(text: string): void {
  for (let line = 1, start = 0; start < text.length; line++) {
    const lineEnd = text.indexOf("\n", start);
    const end = lineEnd === -1 ? text.length : lineEnd;
    if (end - start > ROW_CHARS_MAX) throw new InputError(`line ${line}: ${ROW_TOO_LONG}`);
    start = end + 1;
  }
}

function checkRow(
  { line, cells }: Row,
  valueBits: ValueBits,
  earlier: ReadonlyMap<TxId, FileVote>,
): Result<FileVote, string> {
  if (!cells.ok) return cells;
  const txId = parseTxId(cells.value.id);
  if (!txId.ok) return err(txId.error.message);
  const value = parseValueInput(cells.value.value, valueBits);
  if (!value.ok) return err(explainValue(cells.value.value) ?? value.error.message);
  const first = earlier.get(txId.value);
  if (first !== undefined && first.value !== value.value)
    return err(
      `${txId.value} has two values, ${formatValue(value.value)} here and ${formatValue(first.value)} on line ${first.line}: keep one`,
    );
  return ok({ txId: txId.value, value: value.value, line });
}

function explainValue(text: string): string | null {
  if (text === "") return "the value is empty: to abstain, remove the row";
  const mistake = text.length > 120 ? undefined : MISTAKES.find(([form]) => form.test(text));
  return mistake === undefined ? null : `the value ${JSON.stringify(text)} ${mistake[1]}`;
}

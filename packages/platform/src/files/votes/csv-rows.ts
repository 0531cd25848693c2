import { err, ok, parseTxId, parseValueInput } from "@quorate/core";
import { CsvError, type Info, parse } from "csv-parse/sync";
import {
  type ColumnNames,
  type CsvOptions,
  findColumns,
  HEAD_LINES,
  ROW_CHARS_MAX,
  ROW_TOO_LONG,
  type Row,
  wantedColumns,
} from "./columns.ts";
import { type Header, ShiftedCells } from "./shifted-cells.ts";
import { InputError } from "./stream.ts";

const DELIMITERS = [",", ";", "\t", "|"];
/** Matches the label of a spreadsheet's totals row, which would otherwise be read as a vote. */
const TOTAL = /^(?:(?:sub|grand)?totals?|sum|summe|gesamt):?$/i;
const FENCE = /^\s*(?:```|~~~)\w*\s*$/;
const FENCE_PROBLEM = "it is a Markdown code fence: remove the fences above and below the votes";
const CUT_OFF =
  "the pipe ends without a line end, so its writer may have died inside this row, and 250 may be the start of 250000. End the last row with a line end. If the row is complete, give --as-written";

/**
 * Passes each row below the header to `take`. The delimiter is detected from the header, never from
 * the data.
 * @throws InputError
 */
export function readCsvRows(text: string, options: CsvOptions, take: (row: Row) => void): void {
  const head = text.split("\n", HEAD_LINES);
  const header = findHeader(head, options);
  for (const [at, title] of head.slice(0, header.line - 1).entries())
    if (looksLikeVote(title, header))
      take({
        line: at + 1,
        cells: err("this row looks like a vote, but is above the header: move or remove it"),
      });

  const shifted = new ShiftedCells(header);
  const body = text.slice(head.slice(0, header.line).join("\n").length + 1);
  eachRecord(body, header, (record, raw, line) => {
    const swallowed = findSwallowedVote(record, line, header);
    if (swallowed !== null) return take({ line, cells: err(swallowed) });
    // Quotes can join many short lines into one row.
    if (raw.trimEnd().length > ROW_CHARS_MAX) return take({ line, cells: err(ROW_TOO_LONG) });
    const cells = record.map((cell) => cell.trim());
    if (!isData(cells, header)) return;
    const picked = pickCells(cells, header);
    if (!picked.ok || options.asWritten) return take({ line, cells: picked });
    const isCutOff = options.isPipe === true && endsInOpenVote(cells, raw, header);
    const doubt = isCutOff ? CUT_OFF : shifted.add(line, cells, raw);
    take({ line, cells: doubt === null ? picked : err(doubt) });
  });
  for (const row of shifted.problems()) take(row);
}

/**
 * Calls `visit` with each record's cells, its text as written, and the line on which it begins.
 * @param body the text below the header
 * @throws InputError
 */
function eachRecord(
  body: string,
  header: Header,
  visit: (record: readonly string[], raw: string, line: number) => void,
): void {
  let line = header.line + 1;
  try {
    parse(body, {
      delimiter: header.delimiter,
      record_delimiter: "\n",
      relax_column_count: true,
      // Don't trim tab-separated files, because the parser would remove a tab that delimits an
      // empty cell.
      trim: header.delimiter !== "\t",
      raw: true,
      on_record: (parsed: unknown, { lines }: Info) => {
        // The library's types omit the record's shape when `raw` is set.
        const { record, raw } = parsed as { record: string[]; raw: string };
        visit(record, raw, line);
        line = header.line + lines + 1;
        return null;
      },
    });
  } catch (cause) {
    if (!(cause instanceof CsvError)) throw cause;
    throw new InputError(
      `line ${line}: a quote is misplaced or never closed; quote the whole cell, and double each quote inside it`,
      { cause },
    );
  }
}

/** Whether a row ends in its id or value, with no line end or closing quote to prove it complete. */
function endsInOpenVote(cells: readonly string[], raw: string, header: Header): boolean {
  const endsInVote = cells.length - 1 === Math.max(header.idAt, header.valueAt);
  return endsInVote && !raw.endsWith("\n") && !raw.trimEnd().endsWith('"');
}

function findHeader(head: readonly string[], wanted: ColumnNames): Header {
  for (const [at, text] of head.entries())
    for (const delimiter of DELIMITERS) {
      const names = splitLine(text, delimiter);
      const columns = findColumns(names, wanted);
      if (columns === null) continue;
      if (!columns.ok) throw new InputError(`line ${at + 1}: ${columns.error}`);
      return { ...columns.value, line: at + 1, delimiter, names };
    }
  const fence = head.findIndex((text) => FENCE.test(text));
  if (fence !== -1) throw new InputError(`line ${fence + 1}: ${FENCE_PROBLEM}`);
  const object = head.findIndex((text) => /^\s*\{\s*"/.test(text));
  if (object !== -1)
    throw new InputError(
      `line ${object + 1}: it looks like JSON Lines, which must begin the file: remove the text above it`,
    );
  throw new InputError(`it has no header with the columns ${wantedColumns(wanted)}`);
}

/**
 * Splits a line into cells. Returns none if the line is not valid CSV with this delimiter, as a
 * title above the header may not be.
 */
function splitLine(text: string, delimiter: string): string[] {
  try {
    const [cells = []] = parse(text, { delimiter, trim: delimiter !== "\t" });
    return cells.map((cell) => cell.trim());
  } catch (error) {
    if (error instanceof CsvError) return [];
    throw error;
  }
}

function looksLikeVote(text: string, { delimiter, idAt, valueAt }: Header): boolean {
  const cells = splitLine(text, delimiter);
  return parseTxId(cells[idAt]).ok && parseValueInput(cells[valueAt], 256).ok;
}

/**
 * Detects rows that two stray quotes, such as ditto marks, have joined into one record. One row's
 * id could then get another row's value.
 */
function findSwallowedVote(record: readonly string[], line: number, header: Header): string | null {
  if (!record.some((cell) => cell.includes("\n"))) return null;
  const texts = record.join(header.delimiter).split("\n");
  const [, second] = texts.flatMap((text, at) => (looksLikeVote(text, header) ? [line + at] : []));
  if (second === undefined) return null;
  return `a quote joins it with line ${second}, which looks like another vote: remove the quotes or the line break`;
}

/**
 * Whether a row holds data. False for an empty row, and for a repeated header, as in concatenated
 * files.
 */
function isData(cells: readonly string[], { names }: Header): boolean {
  return cells.some((cell) => cell !== "") && cells.some((cell, at) => cell !== names[at]);
}

function pickCells(cells: readonly string[], header: Header): Row["cells"] {
  const { names, idAt, valueAt } = header;
  if (cells.length === 1 && FENCE.test(cells[0] ?? "")) return err(FENCE_PROBLEM);
  const id = cells[idAt] ?? "";
  const value = cells[valueAt] ?? "";
  // An unquoted 1,000 becomes two cells. It then overflows the row, or fills a nameless column.
  const spillsOver = !names[valueAt + 1] && Boolean(cells[valueAt + 1]);
  const isOnlyPadded =
    valueAt === names.length - 1 && cells.slice(names.length).every((cell) => cell === "");
  if (spillsOver || (cells.length > names.length && !isOnlyPadded))
    return err(
      "it has more cells than the header names: write numbers without separators, as 1000 and not 1,000",
    );
  if (cells.length < names.findLastIndex((name) => name !== "") + 1)
    return err(
      `it has ${cells.length} of the header's ${names.length} cells: complete or remove it`,
    );
  if (TOTAL.test(id))
    return err(`"${id}" looks like a sum and not an id: remove the row, or vote on that id alone`);
  return ok({ id, value });
}

import { pipeline } from "node:stream/promises";
import { err, ok } from "@quorate/core";
import { CsvError, type Info, parse } from "csv-parse";
import { FENCE, FENCE_PROBLEM, type Header, looksLikeRow } from "./csv-header.ts";
import { type CsvOptions, type Layout, ROW_CHARS_MAX, ROW_TOO_LONG, type Row } from "./layout.ts";
import { ShiftedCells } from "./shifted-cells.ts";
import { InputError } from "./stream.ts";
import type { TextBlocks } from "./text-blocks.ts";

/** Matches the label of a spreadsheet's totals row, which would otherwise be read as data. */
const TOTAL = /^(?:(?:sub|grand ?)?totals?|sum|summe|gesamt):?$/i;
const CUT_OFF =
  "the pipe ends without a line end, so its writer may have died inside this row, and 250 may be the start of 250000. End the last row with a line end. If the row is complete, give --as-written";

interface CsvText {
  /** The file's first lines. */
  readonly head: readonly string[];
  readonly header: Header;
  /** The text below the header. */
  readonly body: TextBlocks;
}

/** Passes each row below the header to `take`. @throws InputError */
export async function readCsvRows(
  { head, header, body }: CsvText,
  layout: Layout,
  options: CsvOptions,
  take: (row: Row) => void,
): Promise<void> {
  const titles = head.slice(0, header.names === null ? header.line : header.line - 1);
  const misplaced = `this row looks like ${layout.aRow}, but is above the header: move or remove it`;
  for (const [at, title] of titles.entries())
    if (looksLikeRow(title, header, layout)) take({ line: at + 1, cells: err(misplaced) });

  const shifted = new ShiftedCells(header, layout);
  await eachRecord(body, header, (record, raw, line) => {
    const swallowed = findSwallowedRow(record, line, header, layout);
    if (swallowed !== null) return take({ line, cells: err(swallowed) });
    // Quotes can join many short lines into one row.
    if (raw.trimEnd().length > ROW_CHARS_MAX) return take({ line, cells: err(ROW_TOO_LONG) });
    const cells = record.map((cell) => cell.trim());
    if (!isData(cells, header)) return;
    const picked = pickCells(cells, header, layout);
    if (!picked.ok) return take({ line, cells: picked });
    const isCutOff = options.isPipe === true && endsInOpenCell(cells, raw, header);
    let problem: string | null = null;
    if (!options.asWritten) problem = isCutOff ? CUT_OFF : shifted.add(line, cells, raw);
    const { names, places } = header;
    if (names !== null) problem ??= layout.checkNamedRow?.({ names, places, cells }) ?? null;
    take({ line, cells: problem === null ? picked : err(problem) });
  });
  for (const row of shifted.problems()) take(row);
}

/**
 * Calls `visit` with each record's cells, its text as written, and the line on which it begins.
 * @throws InputError
 */
async function eachRecord(
  body: TextBlocks,
  header: Header,
  visit: (record: readonly string[], raw: string, line: number) => void,
): Promise<void> {
  let line = header.line + 1;
  const parser = parse({
    delimiter: header.delimiter,
    record_delimiter: "\n",
    relax_column_count: true,
    // Don't trim tab-separated files, because the parser would remove a tab that delimits an
    // empty cell.
    trim: header.delimiter !== "\t",
    raw: true,
    // In bytes. Lines are bounded, so only an open quote can reach it.
    max_record_size: 4 * ROW_CHARS_MAX,
    on_record: (parsed: unknown, { lines }: Info) => {
      // The library's types omit the record's shape when `raw` is set.
      const { record, raw } = parsed as { record: string[]; raw: string };
      visit(record, raw, line);
      line = header.line + lines + 1;
      return null;
    },
  });
  try {
    await pipeline(body, parser);
  } catch (cause) {
    if (!(cause instanceof CsvError)) throw cause;
    throw new InputError(
      `line ${line}: a quote is misplaced or never closed; quote the whole cell, and double each quote inside it`,
      { cause },
    );
  }
}

/** Whether a row ends in a wanted cell, with no line end or closing quote to prove it complete. */
function endsInOpenCell(cells: readonly string[], raw: string, { places }: Header): boolean {
  if (raw.endsWith("\n") || raw.trimEnd().endsWith('"')) return false;
  return cells.length - 1 === Math.max(...places);
}

/**
 * Detects rows that two stray quotes, such as ditto marks, have joined into one record. One row's
 * key could then get another row's value.
 */
function findSwallowedRow(
  record: readonly string[],
  line: number,
  header: Header,
  layout: Layout,
): string | null {
  if (!record.some((cell) => cell.includes("\n"))) return null;
  const texts = record.join(header.delimiter).split("\n");
  const [, second] = texts.flatMap((text, at) =>
    looksLikeRow(text, header, layout) ? [line + at] : [],
  );
  if (second === undefined) return null;
  return `a quote joins it with line ${second}, which also looks like ${layout.aRow}: remove the quotes or the line break`;
}

/**
 * Whether a row holds data. False for an empty row, and for a repeated header, as in concatenated
 * files.
 */
function isData(cells: readonly string[], { names }: Header): boolean {
  return cells.some((cell) => cell !== "") && cells.some((cell, at) => cell !== names?.[at]);
}

function pickCells(cells: readonly string[], header: Header, layout: Layout): Row["cells"] {
  if (cells.length === 1 && FENCE.test(cells[0] ?? "")) return err(FENCE_PROBLEM);
  const { names, places } = header;
  const miscount =
    names === null ? whyNotUnnamed(cells, places.length) : whyNotNamed(cells, names, places);
  if (miscount !== null) return err(miscount);
  const picked = places.map((at) => cells[at] ?? "");
  const [key = ""] = picked;
  return TOTAL.test(key) ? err(layout.explainTotal(key)) : ok(picked);
}

function whyNotNamed(
  cells: readonly string[],
  names: readonly string[],
  places: readonly number[],
): string | null {
  // An unquoted 1,000 becomes two cells. It then overflows the row, or fills a nameless column.
  const spillsOver = places.some((at, column) => column > 0 && !names[at + 1] && cells[at + 1]);
  const isOnlyPadded =
    places.at(-1) === names.length - 1 && cells.slice(names.length).every((cell) => cell === "");
  if (spillsOver || (cells.length > names.length && !isOnlyPadded))
    return "it has more cells than the header names: write numbers without separators, as 1000 and not 1,000";
  if (cells.length < names.findLastIndex((name) => name !== "") + 1)
    return `it has ${cells.length} of the header's ${names.length} cells: complete or remove it`;
  return null;
}

function whyNotUnnamed(cells: readonly string[], count: number): string | null {
  if (cells.length < count)
    return `it has ${cells.length} of ${count} cells: complete or remove it`;
  if (cells.findLastIndex((cell) => cell !== "") < count) return null;
  return `it has more than ${count} cells: write numbers without separators, as 1000 and not 1,000. If the file has further columns, give it a header and choose with --columns, or give each a type with --types`;
}

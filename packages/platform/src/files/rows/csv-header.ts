import { CsvError, parse } from "csv-parse/sync";
import type { Layout } from "./layout.ts";
import { InputError } from "./stream.ts";

export interface Header {
  /** The line above the first row. */
  readonly line: number;
  readonly delimiter: string;
  /** Null if the file has no header. */
  readonly names: readonly string[] | null;
  /** The wanted columns, the key's first. */
  readonly places: readonly number[];
}

const DELIMITERS = [",", ";", "\t", "|"];
export const FENCE = /^\s*(?:```|~~~)\w*\s*$/;
export const FENCE_PROBLEM =
  "it is a Markdown code fence: remove the fences above and below the rows";

/**
 * Finds the header among a file's first lines. It gives the delimiter. Only where the layout needs
 * no names, and the file has none, does the first row give it.
 * @throws InputError
 */
export function findHeader(head: readonly string[], layout: Layout): Header {
  const header = findNames(head, layout) ?? findFirstRow(head, layout);
  if (header !== null) return header;
  const fence = head.findIndex((text) => FENCE.test(text));
  if (fence !== -1) throw new InputError(`line ${fence + 1}: ${FENCE_PROBLEM}`);
  const object = head.findIndex((text) => /^\s*\{\s*"/.test(text));
  if (object !== -1)
    throw new InputError(
      `line ${object + 1}: it looks like JSON Lines, which must begin the file: remove the text above it`,
    );
  throw new InputError(`it has no header with the columns ${layout.wantedColumns}`);
}

function findNames(head: readonly string[], layout: Layout): Header | null {
  for (const [at, text] of head.entries())
    for (const delimiter of DELIMITERS) {
      const names = splitLine(text, delimiter);
      const places = layout.findColumns(names);
      if (places === null) continue;
      if (!places.ok) throw new InputError(`line ${at + 1}: ${places.error}`);
      return { line: at + 1, delimiter, names, places: places.value };
    }
  return null;
}

function findFirstRow(head: readonly string[], layout: Layout): Header | null {
  if (layout.unnamedCells === null) return null;
  const places = Array.from({ length: layout.unnamedCells }, (_, at) => at);
  // The comma comes last, because it may also be part of a number.
  for (const [line, text] of head.entries())
    for (const delimiter of DELIMITERS.toReversed()) {
      const cells = splitLine(text, delimiter);
      const isRow =
        cells.length >= places.length && layout.looksLikeRow(cells.slice(0, places.length));
      if (!isRow) continue;
      const header = {
        line,
        delimiter: places.length === 1 ? "," : delimiter,
        names: null,
        places,
      };
      refuseTextAbove(head, line);
      return header;
    }
  return null;
}

/**
 * Without known names, a header can't be told from a broken row such as `None,None`.
 * @throws InputError
 */
function refuseTextAbove(head: readonly string[], line: number): void {
  const at = head.slice(0, line).findLastIndex((text) => /[^\s,;|"]/.test(text));
  const text = head[at];
  if (text === undefined) return;
  const problem = FENCE.test(text)
    ? FENCE_PROBLEM
    : "it is neither a row nor a header with known names: correct or remove it. If it is a header, name the columns to take with --columns";
  throw new InputError(`line ${at + 1}: ${problem}`);
}

/** Whether a line that is not read as a row looks like one. */
export function looksLikeRow(text: string, { delimiter, places }: Header, layout: Layout): boolean {
  const cells = splitLine(text, delimiter);
  // A line with a misplaced quote has no cells, but may still be meant as a row.
  const parts = cells.length > 0 ? cells : text.replaceAll('"', "").split(delimiter);
  return layout.looksLikeRow(places.map((at) => parts[at]?.trim() ?? ""));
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

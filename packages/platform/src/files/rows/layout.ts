import type { Result } from "@quorate/core";

/** What the readers of CSV and JSON Lines must know about one kind of file. */
export interface Layout {
  /** What a row holds, such as "a vote", for messages. */
  readonly aRow: string;
  /** Follows "it has no header with the columns", and "it must be an object with the keys". */
  readonly wantedColumns: string;
  /** The number of cells in a row that comes without names. Null if names are required. */
  readonly unnamedCells: number | null;
  /**
   * Finds the wanted columns among a header's names or an object's keys, the key's column first.
   * Null if one is missing.
   */
  findColumns(names: readonly string[]): Result<readonly number[], string> | null;
  /** Whether a text is valid in one of the wanted columns. */
  fits(column: number, text: string): boolean;
  /** Whether a line's wanted cells may be data, so that skipping it as a title could lose a row. */
  looksLikeRow(cells: readonly string[]): boolean;
  /** The text of a JSON value in one of the wanted columns. A number arrives as its digits. */
  textOfJson(column: number, value: unknown): Result<string, string>;
  /** The problem of a row whose key is a label such as "Total". */
  explainTotal(label: string): string;
  /** Sees each row that has names, with its other columns too, and returns its problem. */
  checkNamedRow?(row: NamedRow): string | null;
  /** Whether the last wanted cell and the next can't be one number with a decimal comma. */
  rulesOutDecimalComma?(cell: string, next: string): boolean;
  /** What to do with a correct row that looks split. By default, --as-written or quotes. */
  adviseOnSplit?(value: string): string;
}

export interface NamedRow {
  readonly names: readonly string[];
  /** From `findColumns`. */
  readonly places: readonly number[];
  /** One for each name. */
  readonly cells: readonly unknown[];
}

export interface CsvOptions {
  /**
   * If true, an ambiguous row such as `a,1,500` is split at every unquoted delimiter, and a pipe may
   * end without a line end. All other checks still apply.
   */
  readonly asWritten?: boolean | undefined;
  /** If true, the text comes from a program, so a last row without a line end may be cut off. */
  readonly isPipe?: boolean | undefined;
}

/** A row's wanted cells as unvalidated text, or the reason why they can't be extracted. */
export interface Row {
  readonly line: number;
  readonly cells: Result<readonly string[], string>;
}

/**
 * Maximum problems to print: about a screenful. A wrongly formatted column would give one per row.
 */
export const PROBLEMS_SHOWN_MAX = 20;

/** The header, or the first object of JSON Lines, must be within this many lines of the top. */
export const HEAD_LINES = 100;

/**
 * Maximum characters in a row. A vote takes about 200, and the rest is room for other columns. A
 * much longer row overflows the stack of a regular expression, and takes minutes to try as a header.
 */
export const ROW_CHARS_MAX = 1_000_000;
export const ROW_TOO_LONG = `it is longer than ${ROW_CHARS_MAX} characters: write one row on each line, and shorten or remove its other columns`;

const plainName = (name: string): string => name.toLowerCase().replaceAll(/[\s_-]/g, "");

/** The columns that have one of the wanted names, in any case and with any word separators. */
export function placesOf(names: readonly string[], wanted: readonly string[]): number[] {
  const plain = wanted.map(plainName);
  return names.flatMap((name, at) => (plain.includes(plainName(name)) ? [at] : []));
}

import { err, ok, type Result } from "@quorate/core";

/** Column names that the user has chosen instead of the defaults. */
export interface ColumnNames {
  readonly idColumn?: string | undefined;
  readonly valueColumn?: string | undefined;
}

export interface CsvOptions extends ColumnNames {
  /**
   * If true, an ambiguous row such as `a,1,500` is split at every unquoted delimiter, and a pipe may
   * end without a line end. All other checks still apply.
   */
  readonly asWritten?: boolean | undefined;
  /** If true, the text comes from a program, so a last row without a line end may be cut off. */
  readonly isPipe?: boolean;
}

export interface Columns {
  readonly idAt: number;
  readonly valueAt: number;
}

/** A row's id and value as unvalidated text, or the reason why they can't be extracted. */
export interface Row {
  readonly line: number;
  readonly cells: Result<{ readonly id: string; readonly value: string }, string>;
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
export const ROW_TOO_LONG = `it is longer than ${ROW_CHARS_MAX} characters: write one vote on each line, and shorten or remove its other columns`;

const ID_NAMES = ["id", "txid", "tx", "transaction", "transactionid"];

const plainName = (name: string): string => name.toLowerCase().replaceAll(/[\s_-]/g, "");

/** Finds both columns among a header's names or an object's keys. Null if one is missing. */
export function findColumns(
  header: readonly string[],
  { idColumn, valueColumn = "value" }: ColumnNames,
): Result<Columns, string> | null {
  const names = header.map(plainName);
  const placesOf = (wanted: readonly string[]): number[] =>
    names.flatMap((name, at) => (wanted.includes(name) ? [at] : []));
  const [idAt, secondId] = placesOf(idColumn === undefined ? ID_NAMES : [plainName(idColumn)]);
  const [valueAt, secondValue] = placesOf([plainName(valueColumn)]);
  if (idAt === undefined || valueAt === undefined) return null;
  if (idAt === valueAt) return err("the id and the value must be different columns");
  if (secondId !== undefined)
    return err(
      `both "${header[idAt]}" and "${header[secondId]}" could be the id: rename one, or choose with --id-column`,
    );
  if (secondValue !== undefined) return err(`two columns are named "${valueColumn}": rename one`);
  return ok({ idAt, valueAt });
}

/** Names the expected columns, for the error message about missing columns. */
export function wantedColumns({ idColumn = "id", valueColumn = "value" }: ColumnNames): string {
  return `"${idColumn}" and "${valueColumn}" (--id-column and --value-column choose other names)`;
}

import { formatValueHex } from "@quorate/core";
import type { FinalResult } from "./sources.ts";

const COLUMNS = ["id", "value", "valueHex", "chainTx"] as const;

/** An exported result. All fields are strings, because a JSON number would lose digits. */
export type ResultRow = Readonly<Record<(typeof COLUMNS)[number], string | null>>;

export function rowOf({ txId, value, chainTx }: FinalResult): ResultRow {
  return { id: txId, value: value.toString(), valueHex: formatValueHex(value), chainTx };
}

interface Format<Column extends string> {
  readonly header: string | null;
  readonly lineOf: (row: Readonly<Record<Column, string | null>>) => string;
}

/** @param numbers the columns whose CSV cells a spreadsheet may take as numbers. They must hold only decimals */
export function formatsOf<Column extends string>(
  columns: readonly Column[],
  numbers: readonly Column[] = [],
): Readonly<Record<"csv" | "jsonl", Format<Column>>> {
  const cellOf = (column: Column, text: string | null): string =>
    numbers.includes(column) ? (text ?? "") : textCell(text);
  return {
    csv: {
      header: columns.join(","),
      lineOf: (row) => columns.map((column) => cellOf(column, row[column])).join(","),
    },
    jsonl: { header: null, lineOf: (row) => JSON.stringify(row) },
  };
}

export const FORMATS = formatsOf(COLUMNS);

/**
 * Formats a CSV cell with a leading apostrophe, which stops a spreadsheet from rounding a long
 * number or running a formula. Quotes alone do not. Every text cell gets the apostrophe, because
 * spreadsheets also detect dates, in ways that depend on the locale.
 */
function textCell(text: string | null): string {
  return text === null ? "" : `"'${text.replaceAll('"', '""')}"`;
}

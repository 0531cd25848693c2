import { err, isRecord, ok } from "@quorate/core";
import { parseSavedJson } from "../json.ts";
import { type ColumnNames, findColumns, type Row, wantedColumns } from "./columns.ts";

/** Reads JSON Lines: one object on each line. */
export function readJsonRows(text: string, names: ColumnNames, take: (row: Row) => void): void {
  let line = 0;
  for (const [row] of text.matchAll(/[^\n]*\n?/g)) {
    line++;
    if (row.trim() !== "") take({ line, cells: pickCells(row.trim(), names) });
  }
}

function pickCells(text: string, names: ColumnNames): Row["cells"] {
  const checked = parseSavedJson(text);
  if (!checked.ok) return err(`it ${checked.error.replace("line 1, ", "")}`);
  const object: unknown = JSON.parse(text, keepDigits);
  const fields = isRecord(object) ? object : {};
  const columns = findColumns(Object.keys(fields), names);
  if (columns === null) return err(`it must be an object with the keys ${wantedColumns(names)}`);
  if (!columns.ok) return columns;
  const id = Object.values(fields)[columns.value.idAt];
  const value = Object.values(fields)[columns.value.valueAt];
  if (typeof id !== "string") return err("the id must be a string");
  if (typeof value !== "string") return err("the value must be a string or a number");
  return ok({ id: id.trim(), value: value.trim() });
}

/**
 * A JSON reviver that keeps a number's source text. A double would round it above 2^53, and hide an
 * exponent.
 */
function keepDigits(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === "number" ? context?.source : value;
}

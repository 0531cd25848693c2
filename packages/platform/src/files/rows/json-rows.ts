import { err, isRecord, ok, type Result } from "@quorate/core";
import { parseSavedJson } from "../json.ts";
import type { Layout, Row } from "./layout.ts";
import type { TextBlocks } from "./text-blocks.ts";

/** Reads JSON Lines: one object on each line, or one array if the layout needs no names. */
export async function readJsonRows(
  text: TextBlocks,
  layout: Layout,
  take: (row: Row) => void,
): Promise<void> {
  const findColumns = rememberingLast(layout);
  let line = 0;
  for await (const block of text)
    for (const [row] of block.matchAll(/[^\n]*\n|[^\n]+/g)) {
      line++;
      if (row.trim() !== "") take({ line, cells: pickCells(row.trim(), layout, findColumns) });
    }
}

/** Most lines have the keys of the line above, so those are looked up only once. */
function rememberingLast(layout: Layout): Layout["findColumns"] {
  let lastNames: readonly string[] = [];
  let places = layout.findColumns(lastNames);
  return (names) => {
    if (names.length !== lastNames.length || names.some((name, at) => name !== lastNames[at])) {
      lastNames = names;
      places = layout.findColumns(names);
    }
    return places;
  };
}

function pickCells(text: string, layout: Layout, findColumns: Layout["findColumns"]): Row["cells"] {
  const checked = parseSavedJson(text);
  if (!checked.ok) return err(`it ${checked.error.replace("line 1, ", "")}`);
  let values = wantedValues(checked.value, layout, findColumns);
  if (values.ok && values.value.some((value) => typeof value === "number"))
    values = wantedValues(JSON.parse(text, keepDigits), layout, findColumns);
  if (!values.ok) return values;
  const cells: string[] = [];
  for (const value of values.value) {
    const cell = layout.textOfJson(cells.length, value);
    if (!cell.ok) return cell;
    cells.push(cell.value.trim());
  }
  return ok(cells);
}

function wantedValues(
  json: unknown,
  layout: Layout,
  findColumns: Layout["findColumns"],
): Result<readonly unknown[], string> {
  const { unnamedCells, wantedColumns } = layout;
  if (Array.isArray(json) && unnamedCells !== null)
    return json.length === unnamedCells
      ? ok(json)
      : err(`it has ${json.length} cells and not ${unnamedCells}: correct it, or give --types`);
  const fields = isRecord(json) ? json : {};
  const names = Object.keys(fields);
  const places = findColumns(names);
  if (places === null) return err(`it must be an object with the keys ${wantedColumns}`);
  if (!places.ok) return places;
  const cells = Object.values(fields);
  const problem = layout.checkNamedRow?.({ names, places: places.value, cells }) ?? null;
  return problem === null ? ok(places.value.map((at) => cells[at])) : err(problem);
}

/**
 * A JSON reviver that keeps a number's source text. A double would round it above 2^53, and hide an
 * exponent.
 */
function keepDigits(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === "number" ? context?.source : value;
}

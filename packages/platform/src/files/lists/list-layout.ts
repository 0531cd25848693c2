import {
  amountColumnsOf,
  err,
  type ListType,
  ok,
  PAYOUT_TYPES,
  parseCell,
  parseListTypes,
  type Result,
} from "@quorate/core";
import { type Layout, placesOf } from "../rows/layout.ts";
import { ColumnCheck, type ColumnOptions, NUMBER_LIKE } from "./column-check.ts";

const ADDRESS_NAMES = [
  "address",
  "account",
  "beneficiary",
  "payee",
  "receiver",
  "recipient",
  "recipient address",
  "to",
  "wallet",
  "wallet address",
];
const AMOUNT_NAMES = ["amount", "amount wei", "value", "wei"];

/** Matches what a damaged address or hash still has. */
const HEX_LIKE = /^\W*0x[\da-z]{6}|^[\da-f]{38}/i;
/** Matches 1.5, but not 1.234, which a decimal comma may follow. */
const HAS_DECIMAL_POINT = /^-?(?![1-9]\d{0,2}\.\d{3}$)\d+\.\d+$/;
/** Matches an amount that is too long to count whole tokens. */
const BASE_UNITS = /^-?\d{16,}$/;

interface LayoutOptions extends ColumnOptions {
  readonly types?: readonly ListType[] | undefined;
}

/**
 * A list has a column for each type. They are found by the given names. Without those, an address
 * and an amount are found by their usual names. Otherwise the file must have exactly these columns,
 * and its header, if any, must be the types. A layout serves one reading of one file.
 */
export function listLayout(options: LayoutOptions): Layout {
  const { types = PAYOUT_TYPES, columns } = options;
  const check = new ColumnCheck(types, options);
  const isPayout = types.length === 2 && types[0] === "address" && amountColumnsOf(types)[0] === 1;
  const usualNames = isPayout ? [ADDRESS_NAMES, AMOUNT_NAMES] : null;
  const wanted = columns?.map((name) => [name]) ?? usualNames;
  const shown = wanted?.map(([name]) => `"${name}"`).join(" and ");
  return {
    aRow: "an entry of the list",
    wantedColumns:
      shown === undefined
        ? `for ${types.join(",")} (name them with --columns)`
        : `${shown} (--columns chooses other names)`,
    unnamedCells: columns === undefined ? types.length : null,
    findColumns: (names) =>
      (wanted === null ? null : findColumns(names, wanted)) ??
      (columns === undefined ? findTypes(names, types) : null),
    fits: (column, text) => fits(types[column], text),
    // One cell is enough, because the first row of a file without a header may be the wrong one.
    looksLikeRow: (cells) =>
      cells.some(
        (text, column) =>
          HEX_LIKE.test(text) || NUMBER_LIKE.test(text) || fits(types[column], text),
      ),
    textOfJson: (column, value) =>
      typeof value === "string" || typeof value === "boolean"
        ? ok(String(value))
        : err(`the ${types[column]} must be a string, a number or a boolean`),
    explainTotal: (label) => `"${label}" looks like a sum and not a key: remove the row`,
    checkNamedRow: (row) => check.check(row),
    // A missing --decimals rules nothing out, because the user may have forgotten it.
    rulesOutDecimalComma: (cell, next) =>
      /^\d+$/.test(next) && (BASE_UNITS.test(cell) || HAS_DECIMAL_POINT.test(cell)),
    // --as-written would also turn off the checks for rounding.
    adviseOnSplit: (value) =>
      `put its value in quotes: "${value}", or export the file with semicolons`,
  };
}

/** The header of the canonical form is its types. */
function findTypes(
  names: readonly string[],
  types: readonly ListType[],
): Result<readonly number[], string> | null {
  const named = parseListTypes(names);
  if (!named.ok) return null;
  return named.value.join() === types.join()
    ? ok([...types.keys()])
    : err(
        `it has other types than ${types.join()}: if you expect these, give --types ${named.value.join()}`,
      );
}

/** Decimals fit too, because they may be converted. */
function fits(type: ListType | undefined, text: string): boolean {
  if (type === undefined) return false;
  return parseCell(type, text).ok || (type.includes("int") && NUMBER_LIKE.test(text));
}

function findColumns(
  names: readonly string[],
  wanted: readonly (readonly string[])[],
): Result<readonly number[], string> | null {
  const candidates = wanted.map((spellings) => placesOf(names, spellings));
  if (candidates.some((places) => places.length === 0)) return null;
  const [first = 0, second] = candidates.find((places) => places.length > 1) ?? [];
  if (second !== undefined)
    return err(
      `both "${names[first]}" and "${names[second]}" could be the same column of the list: rename one, or choose with --columns`,
    );
  const places = candidates.flat();
  return new Set(places).size === places.length ? ok(places) : err("--columns repeats a name");
}

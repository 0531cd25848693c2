import { amountColumnsOf, err, type ListType, ok, parseCell, type Result } from "@quorate/core";
import { type Layout, placesOf } from "../rows/layout.ts";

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
/** Matches a number in any notation, with or without a unit. A date does not match. */
const NUMBER_LIKE = /^\W?\d[\d.,'’_\s]*(?:e[+-]?\d+)?[a-z]{0,5}$/i;

/**
 * A list has a column for each type. They are found by the given names. Without those, an address
 * and an amount are found by their usual names. Otherwise the file must have exactly these columns.
 */
export function listLayout(types: readonly ListType[], columns?: readonly string[]): Layout {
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
    findColumns: (names) => (wanted === null ? null : findColumns(names, wanted)),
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
  };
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

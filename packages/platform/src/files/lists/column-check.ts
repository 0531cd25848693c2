import { amountColumnsOf, type ListType, showCell } from "@quorate/core";
import type { NamedRow } from "../rows/layout.ts";

/** Matches a number in any notation, with or without a unit. A date does not match. */
export const NUMBER_LIKE = /^\W?\d[\d.,'’_\s]*(?:e[+-]?\d+)?[a-z]{0,5}$/i;
const SHORT_HEX = /^0x[\da-f]{1,32}$/i;
const ADDRESS_LIKE = /^(?:0x)?[\da-f]{40}$/i;

// These match a column's name as `wordsOf` spells it.
const BASE_UNITS = /\b(?:(?:amount)?wei|raw|base units?)\b|^u?int ?\d+$/;
const ETHER = /\b(?:eth|ether|gwei)\b/;
const ASSET = /token|asset|currency|\b(?:coin|symbol|denom|unit|chain|network|contract)\b/;
/** An address in such a column is the asset's. */
const ASSET_ADDRESS = /^(?:token|asset|currency|contract)(?: ?(?:address|contract))?$/;
const NO_AMOUNT =
  /(?:^| )(?:id|index|row|rank|nonce|block|block number|date|time|timestamp|epoch|period|name|note|memo|comment|decimals)$/;

export interface ColumnOptions {
  /** The name of each type's column. */
  readonly columns?: readonly string[] | undefined;
  readonly decimals?: number | readonly number[] | undefined;
  /** Called once if the file has columns that are ignored, with a sentence for people. */
  readonly onColumns?: ((note: string) => void) | undefined;
}

interface IgnoredColumn {
  readonly at: number;
  readonly name: string;
  readonly mayBeKey: boolean;
  readonly mayBeAmount: boolean;
  readonly isAsset: boolean;
}

/**
 * Refuses a file whose names or other columns contradict the way in which it is read. Trustees who
 * share an export would all get the same wrong root, so no dispute would reveal a wrong guess.
 */
export class ColumnCheck {
  readonly #types: readonly ListType[];
  readonly #options: ColumnOptions;
  /** Of the last row. Rows with the same names share this array. */
  #places: readonly number[] | null = null;
  #ignored: readonly IgnoredColumn[] = [];
  /** The first row's non-empty cells that name an asset, by their column's name. */
  #asset: ReadonlyMap<string, string> | null = null;
  #hasNoted = false;
  #hasRefused = false;

  constructor(types: readonly ListType[], options: ColumnOptions) {
    this.#types = types;
    this.#options = options;
  }

  /** Returns only the file's first problem, because the following rows would repeat it. */
  check(row: NamedRow): string | null {
    if (this.#hasRefused) return null;
    const problem = this.#readNames(row) ?? this.#whyGuessed(row);
    this.#hasRefused = problem !== null;
    return problem;
  }

  #readNames({ names, places }: NamedRow): string | null {
    if (places === this.#places) return null;
    this.#places = places;
    this.#ignored = names.flatMap((name, at) => (places.includes(at) ? [] : ignoredOf(name, at)));
    const taken = places.map((at) => names[at] ?? "");
    const others = this.#ignored.map(({ name }) => name).filter((name) => name !== "");
    if (others.length > 0 && !this.#hasNoted) {
      this.#hasNoted = true;
      this.#options.onColumns?.(`took the columns ${shown(taken)}, and ignored ${shown(others)}`);
    }
    const decimals = [this.#options.decimals].flat();
    const problems = amountColumnsOf(this.#types).map((column, at) =>
      whyWrongUnit(taken[column] ?? "", decimals[at]),
    );
    return problems.find((problem) => problem !== null) ?? null;
  }

  #whyGuessed({ names, places, cells }: NamedRow): string | null {
    if (this.#options.columns !== undefined) return null;
    const both = (column: number, other: string, role: string): string =>
      `both ${showCell(names[places[column] ?? 0] ?? "")} and ${showCell(other)} could be the ${role}: name the address's column and the amount's with --columns`;
    const asset = new Map<string, string>();
    for (const { at, name, mayBeKey, mayBeAmount, isAsset } of this.#ignored) {
      const text = textOf(cells[at]);
      if (ADDRESS_LIKE.test(text)) {
        if (mayBeKey) return both(0, name, "recipient");
      } else if (mayBeAmount && (NUMBER_LIKE.test(text) || SHORT_HEX.test(text)))
        return both(1, name, "amount");
      if (isAsset && text !== "") asset.set(name, text.toLowerCase());
    }
    const first = (this.#asset ??= asset);
    for (const name of [...first.keys(), ...asset.keys()])
      if (first.get(name) !== asset.get(name))
        return `its ${showCell(name)} differs from the first row's, but a list pays one asset: make a list for each. To ignore that column, name the address's column and the amount's with --columns`;
    return null;
  }
}

function ignoredOf(name: string, at: number): IgnoredColumn {
  const words = wordsOf(name);
  return {
    at,
    name,
    mayBeKey: !ASSET_ADDRESS.test(words),
    mayBeAmount: !NO_AMOUNT.test(words),
    isAsset: ASSET.test(words),
  };
}

function whyWrongUnit(name: string, decimals: number | undefined): string | null {
  const words = wordsOf(name);
  if (BASE_UNITS.test(words))
    return decimals === undefined || decimals === 0
      ? null
      : `the column ${showCell(name)} holds base units, which would be multiplied by 10^${decimals}: leave out --decimals, or give 0 for this column. If it holds whole tokens, rename it`;
  return decimals === undefined && ETHER.test(words)
    ? `the column ${showCell(name)} names a larger unit than wei: give --decimals, which is 18 for ether, and 0 if it holds base units`
    : null;
}

/** Spells `amountWei` and `Amount (wei)` as `amount wei`. */
function wordsOf(name: string): string {
  const spaced = name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, " ").toLowerCase();
  return spaced.replaceAll(/[^\p{L}\p{N}]+/gu, " ").trim();
}

function textOf(cell: unknown): string {
  if (typeof cell === "string") return cell.trim();
  return typeof cell === "number" ? String(cell) : "";
}

const shown = (names: readonly string[]): string => names.map(showCell).join(", ");

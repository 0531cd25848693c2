import {
  amountColumnsOf,
  err,
  hashesCompiled,
  keccak256,
  LIST_LIMITS,
  type ListType,
  ok,
  PAYOUT_TYPES,
  parseListRow,
  type Result,
} from "@quorate/core";
import { type CsvOptions, PROBLEMS_SHOWN_MAX } from "../rows/layout.ts";
import { readRows } from "../rows/read-rows.ts";
import { type Bytes, InputError } from "../rows/stream.ts";
import { textBlocksOf } from "../rows/text-blocks.ts";
import { AmountColumn } from "./amount-column.ts";
import type { ColumnOptions } from "./column-check.ts";
import { type CanonicalList, ListBuilder } from "./list-builder.ts";
import { listLayout } from "./list-layout.ts";
import { advance, type Work } from "./work.ts";

/** `asWritten` also accepts amounts that look rounded, and reads 1,500 as a decimal number. */
export interface ListOptions extends ColumnOptions, CsvOptions, Work {
  /** By default an address and an amount. */
  readonly types?: readonly ListType[] | undefined;
  /**
   * Converts amounts such as 1.5 to base units. If several columns after the key hold integers,
   * give a number for each.
   */
  readonly decimals?: number | readonly number[] | undefined;
}

/** Leaves room for an empty line after each row, and ends an endless stream of empty lines. */
export const LINES_MAX = 3 * LIST_LIMITS.rowsMax;
/** 10^77 is the highest power of ten in a `uint256`. */
const DECIMALS_MAX = 77;
const ZERO_ADDRESS = `0x${"0".repeat(40)}`;

/**
 * Reads a list from CSV or JSON Lines, and keeps only its canonical rows in memory. If any row has
 * a problem, no list is returned.
 */
export async function readList(
  bytes: Bytes,
  options: ListOptions = {},
): Promise<Result<CanonicalList, readonly string[]>> {
  const misuse = whyMisused(options);
  if (misuse !== null) return err([misuse]);
  await hashesCompiled();
  const draft = new Draft(options);
  try {
    const text = textBlocksOf(bytes, LINES_MAX);
    const format = await readRows(text, listLayout(options), options, (row) => {
      if (row.cells.ok) draft.add(row.cells.value, row.line);
      else draft.refuse(row.line, row.cells.error);
    });
    // Programs write JSON, with a decimal point. A spreadsheet writes CSV in its user's notation.
    if (!options.asWritten) draft.refuseDoubts(format === "json-lines");
    return draft.finish();
  } catch (error) {
    return draft.fail(error);
  }
}

/** Calls `onColumns` as `readList` would, for a file that a node reads. It stops at the first row. */
export async function noteColumns(bytes: Bytes, options: ListOptions): Promise<void> {
  try {
    await readRows(textBlocksOf(bytes, LINES_MAX), listLayout(options), options, () => {
      throw new InputError("one row is enough");
    });
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
  }
}

function whyMisused({ types = PAYOUT_TYPES, columns, decimals }: ListOptions): string | null {
  if (columns !== undefined && columns.length !== types.length)
    return `--columns has ${columns.length} names, but the types are ${types.join(",")}: give one name for each`;
  if (decimals === undefined) return null;
  const each = [decimals].flat();
  if (!each.every((one) => Number.isInteger(one) && one >= 0 && one <= DECIMALS_MAX))
    return `--decimals must be a whole number from 0 to ${DECIMALS_MAX}`;
  const amounts = amountColumnsOf(types).length;
  if (each.length === amounts) return null;
  return `--decimals needs one number for each column of integers after the key, and ${types.join(",")} has ${amounts}`;
}

/** A list while its rows arrive, with the problems found so far. */
class Draft {
  readonly #list: ListBuilder;
  readonly #work: Work;
  /** By column. */
  readonly #amounts: ReadonlyMap<number, AmountColumn>;
  readonly #problems: string[] = [];

  constructor(options: ListOptions) {
    const { types = PAYOUT_TYPES, decimals = [] } = options;
    const each = [decimals].flat();
    this.#list = new ListBuilder(types);
    this.#work = options;
    this.#amounts = new Map(amountColumnsOf(types).map((at, i) => [at, new AmountColumn(each[i])]));
  }

  /** @throws InputError */
  add(cells: readonly string[], line: number): void {
    const converted = [...cells];
    for (const [at, column] of this.#amounts) {
      const units = column.convert(cells[at] ?? "", line);
      if (!units.ok) return this.refuse(line, units.error);
      converted[at] = units.value;
    }
    const row = parseListRow(this.#list.types, converted, keccak256);
    if (!row.ok) return this.refuse(line, row.error);
    if (row.value[0] === ZERO_ADDRESS && this.#list.types.join() === PAYOUT_TYPES.join())
      return this.refuse(
        line,
        "it pays the zero address, so its amount could never be claimed: correct or remove the row",
      );
    for (const [at, column] of this.#amounts)
      column.inspect(row.value[at] ?? "", cells[at] ?? "", line);
    this.#list.add(row.value, line);
    advance(this.#work, "reading", this.#list.count);
  }

  /** @throws InputError after a screenful, so that a large file of wrong rows is refused quickly */
  refuse(line: number, why: string): void {
    if (this.#problems.length === PROBLEMS_SHOWN_MAX)
      throw new InputError("and more, which are shown once these are corrected");
    this.#problems.push(`line ${line}: ${why}`);
  }

  /** @throws InputError */
  refuseDoubts(hasDecimalPoint: boolean): void {
    for (const column of this.#amounts.values())
      for (const { line, why } of column.doubts(hasDecimalPoint)) this.refuse(line, why);
  }

  /** @throws InputError */
  finish(): Result<CanonicalList, readonly string[]> {
    for (const { key, line, firstLine } of this.#list.sort())
      this.refuse(
        line,
        `${key} is also on line ${firstLine}, and a key may have only one row: remove one, or add up their amounts`,
      );
    if (this.#problems.length === 0 && this.#list.count > 0) return ok(this.#list);
    this.#list[Symbol.dispose]();
    return err(this.#problems.length > 0 ? this.#problems : ["it holds no rows"]);
  }

  /** Ends the draft after an error, which it rethrows unless the input caused it. */
  fail(error: unknown): Result<never, readonly string[]> {
    this.#list[Symbol.dispose]();
    if (!(error instanceof InputError)) throw error;
    return err([...this.#problems, error.message]);
  }
}

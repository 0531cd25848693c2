import { err } from "@quorate/core";
import type { Header } from "./csv-header.ts";
import { type Layout, PROBLEMS_SHOWN_MAX, type Row } from "./layout.ts";

/** Adjacent cells that may be a single cell, split by an unquoted delimiter. */
interface Split {
  /** The column of the first cell. */
  readonly at: number;
  readonly text: string;
  /**
   * What the cells look like when joined. `number`: 1,500. `decimal`: 12,50. `phrase`: Doe, Jo.
   * `words`: Doe,Jo, which is also how most correct rows look.
   */
  readonly form: "number" | "decimal" | "phrase" | "words";
}

/** The rows that have two words side by side in the same columns. */
interface Suspects {
  readonly lines: number[];
  /** The error texts of the first rows. The remaining rows are only counted. */
  readonly messages: string[];
}

/**
 * Matches a number up to its first group of thousands, if a cell ends there: 1,500 or -$1,500.25, and
 * the Indian 1,50,000. Any unit may stand before or after it, as in USD 1,500 or 1,500 tokens. A
 * code that goes on with digits, as in 1,550e8400, is not a number.
 */
const GROUPED_NUMBER =
  /^[^\d,]*[1-9](?:\d{0,2}|\d?(?:,\d\d)+),\d{3}(?:\.\d+)?(?:[^\d,]*|\s[^,]*)(?=,|$)/u;
/**
 * Matches a number with a decimal comma, if a cell ends there: 12,50 or 1.234,5 or 1,25E+18. A unit
 * or other words may stand before or after it. An address, or a date such as 2026-01-05 or
 * 5 Jan 2026, is not a fraction.
 */
const DECIMAL_NUMBER =
  /^[^\d,]*\d[\d.'’\s]*,(?!0x|[0-3]?\d \p{L}+\.? (?:19|20)\d\d\b)\d+(?:[eE][+-]?\d\d?)?(?:[^\d,]*|\s[^,]*)(?=,|$)/u;
const NUMBER_FORMS = [
  ["number", GROUPED_NUMBER],
  ["decimal", DECIMAL_NUMBER],
] as const;
const NUMBER = /^-?(?:\d+(?:\.\d+)?|0x[\da-f]+)$/i;
const LETTER = /\p{L}/u;

/**
 * Finds rows in which an unquoted delimiter may have split a cell. If such a row also leaves out its
 * empty last cell, it has as many cells as the header, and its data is wrong.
 *
 * A row is ambiguous if joining a number such as `1,500` or `12,50`, or a phrase such as `Doe, Jo`,
 * gives another row. Neither a column's name nor another row can excuse it. Two bare words are
 * ambiguous only if the second is in a column of numbers, which shows at the end of the file.
 */
export class ShiftedCells {
  readonly #header: Header;
  readonly #layout: Layout;
  /** The rightmost wanted column other than the key's, if there is one. */
  readonly #valueAt: number;
  /** Whether a further column follows the wanted ones. Otherwise the count of cells shows a split. */
  readonly #hasRoom: boolean;
  /** For each column, the count of numeric cells minus that of other non-empty cells. */
  readonly #numberBalance: number[] = [];
  /** By the column of the second word. */
  readonly #suspects = new Map<number, Suspects>();

  constructor(header: Header, layout: Layout) {
    const { places, names } = header;
    this.#header = header;
    this.#layout = layout;
    this.#valueAt = Math.max(...(places.length > 1 ? places.slice(1) : places));
    this.#hasRoom = names !== null && Math.max(...places) < names.length - 1;
  }

  /**
   * Checks one row for a cell that may have been split.
   * @param raw the row as it is written
   * @returns why the row is ambiguous. Null if it is not, or only `problems` can tell
   */
  add(line: number, cells: readonly string[], raw: string): string | null {
    if (!this.#hasRoom) return null;
    const value = cells[this.#valueAt] ?? "";
    const splits = this.#splitsOf(cells, raw);
    const ambiguous = splits.find(({ form }) => form !== "words");
    if (ambiguous !== undefined) return this.#adviceOn(ambiguous, value);
    for (const split of splits) this.#addSuspect(split, line, value);
    this.#countNumbers(cells);
    return null;
  }

  /** The rows with a word in a column of numbers, in the file's order. Call it after the last row. */
  *problems(): Generator<Row> {
    const byLine = new Map<number, string>();
    for (const [column, { lines, messages }] of this.#suspects) {
      if ((this.#numberBalance[column] ?? 0) < 0) continue;
      for (const [at, line] of lines.entries())
        byLine.set(line, messages[at] ?? "its cells may have shifted");
    }
    for (const [line, message] of [...byLine].sort(([a], [b]) => a - b))
      yield { line, cells: err(message) };
  }

  #addSuspect(split: Split, line: number, value: string): void {
    const suspects = this.#suspects.get(split.at + 1) ?? { lines: [], messages: [] };
    this.#suspects.set(split.at + 1, suspects);
    suspects.lines.push(line);
    if (suspects.messages.length < PROBLEMS_SHOWN_MAX)
      suspects.messages.push(this.#adviceOn(split, value));
  }

  #countNumbers(cells: readonly string[]): void {
    for (const [at, cell] of cells.entries())
      if (cell !== "")
        this.#numberBalance[at] = (this.#numberBalance[at] ?? 0) + (NUMBER.test(cell) ? 1 : -1);
  }

  #splitsOf(cells: readonly string[], raw: string): readonly Split[] {
    const { places } = this.#header;
    const valueAt = this.#valueAt;
    const lastAt = Math.max(...places);
    // Quotes around the value vouch for the columns before it. A split of the value itself needs no
    // such test, because a quote between the cells keeps them from matching the raw row.
    const isVouchedFor = raw.includes(`"${cells[valueAt]}"`);
    const splits: Split[] = [];
    for (let at = 0; at <= lastAt; at++) {
      if (at === places[0] || (isVouchedFor && at !== valueAt)) continue;
      const split = this.#splitAt(at, cells, raw);
      if (split === null || this.#isRuledOut(split, cells)) continue;
      if (this.#isValidIfJoined(at, cells)) splits.push(split);
    }
    return splits;
  }

  #isRuledOut({ at, form }: Split, cells: readonly string[]): boolean {
    const { places } = this.#header;
    if (form !== "decimal" || at !== Math.max(...places)) return false;
    const [cell = "", next = ""] = cells.slice(at, at + 2);
    return this.#layout.rulesOutDecimalComma?.(cell, next) ?? false;
  }

  #adviceOn({ text, form }: Split, value: string): string {
    const remedy =
      this.#layout.adviseOnSplit?.(value) ??
      `give --as-written, or put its value in quotes: "${value}"`;
    return `"${text}" may be one ${DOUBTS[form]}, and end the row with a delimiter for each empty cell. If the row is right, ${remedy}`;
  }

  /** Whether the key, and the wanted cells that would move, are valid if two cells are joined. */
  #isValidIfJoined(at: number, cells: readonly string[]): boolean {
    return this.#header.places.every((place, column) => {
      if (place > at) return this.#layout.fits(column, cells[place + 1] ?? "");
      return column > 0 || this.#layout.fits(column, cells[place] ?? "");
    });
  }

  #splitAt(at: number, cells: readonly string[], raw: string): Split | null {
    const { delimiter, places } = this.#header;
    const [first = "", second = ""] = cells.slice(at, at + 2);
    for (const [form, pattern] of delimiter === "," ? NUMBER_FORMS : []) {
      const [text = ""] = pattern.exec(cells.slice(at).join(",")) ?? [];
      const spansCells = text.length > first.length;
      if (spansCells) return raw.includes(text) ? { at, text, form } : null;
    }
    if (places.includes(at) || !LETTER.test(first) || second === "") return null;
    const phrase = `${first}${delimiter} ${second}`;
    const spacesEveryCell = raw.split(`${delimiter} `).length >= cells.length;
    if (raw.includes(phrase) && !spacesEveryCell) return { at, text: phrase, form: "phrase" };
    const text = `${first}${delimiter}${second}`;
    return LETTER.test(second) && raw.includes(text) ? { at, text, form: "words" } : null;
  }
}

const DOUBTS: Readonly<Record<Split["form"], string>> = {
  number: "number, or the start of one: write it without commas",
  decimal: "number with a decimal comma: write it as a whole number of the smallest unit",
  phrase: "cell, which shifts the later ones: quote it",
  words: "cell, which shifts the later ones: quote it",
};

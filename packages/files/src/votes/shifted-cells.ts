import { err, parseTxId, parseValueInput } from "@quorate/core";
import type { Columns, Row } from "./columns.ts";

export interface Header extends Columns {
  readonly line: number;
  readonly delimiter: string;
  readonly names: readonly string[];
}

/** Two neighbouring cells that may be one. */
interface Split {
  /** The first of the two. */
  readonly at: number;
  readonly text: string;
  /** `number`: 1,500. `phrase`: Doe, Jo. `words`: Doe,Jo, which is also how most good rows look. */
  readonly form: "number" | "phrase" | "words";
}

const GROUPED_NUMBER = /^[1-9]\d{0,2},\d{3}(?:\.\d+)?$/;
const NUMBER = /^-?(?:\d+(?:\.\d+)?|0x[\da-f]+)$/i;
const LETTER = /\p{L}/u;
/** Only for a column whose other rows say nothing. */
const NAME_OF_NUMBERS =
  /amount|block|code|cost|count|fee|gas|hours|index|nonce|number|price|qty|quantity|rate|tax|total|weight/i;
/** Rows that are kept for each place and form of a split: as many as an error shows. */
const SUSPECTS_MAX = 20;

/**
 * Finds rows in which an unquoted delimiter may have split a cell. If such a row also leaves out its
 * empty last cell, it has as many cells as the header, and its vote is wrong.
 *
 * A row is suspect if joining two of its cells gives another valid vote. The other rows then decide:
 * `a,1,500` is a value and a fee if the third column holds numbers, and else it stops the file.
 * A row that quotes its value is taken as written.
 */
export class ShiftedCells {
  readonly #header: Header;
  /** For each column: its cells with a number, less those with another text. */
  readonly #numberBalance: number[] = [];
  readonly #suspects = new Map<string, (Split & { readonly line: number })[]>();

  constructor(header: Header) {
    this.#header = header;
  }

  /** @param raw the row as it is written */
  add(line: number, cells: readonly string[], raw: string): void {
    const splits = this.#splitsOf(cells, raw);
    for (const split of splits) {
      const key = `${split.at} ${split.form}`;
      const kept = this.#suspects.get(key) ?? [];
      if (kept.length < SUSPECTS_MAX) this.#suspects.set(key, [...kept, { ...split, line }]);
    }
    if (splits.some(({ form }) => form !== "words")) return;
    for (const [at, cell] of cells.entries())
      if (cell !== "")
        this.#numberBalance[at] = (this.#numberBalance[at] ?? 0) + (NUMBER.test(cell) ? 1 : -1);
  }

  /** Call it after the last row. */
  problems(): readonly Row[] {
    const shifted = [...this.#suspects.values()].flat().filter((split) => this.#isShifted(split));
    const byLine = new Map(shifted.map((split) => [split.line, split]));
    return Array.from(byLine.values(), ({ line, text, form }) => {
      const what =
        form === "number"
          ? "number: write it without the comma"
          : "cell, which shifts the later ones: quote it";
      return {
        line,
        cells: err(`"${text}" may be one ${what}. If the row is right, put its value in quotes`),
      };
    }).sort((a, b) => a.line - b.line);
  }

  #splitsOf(cells: readonly string[], raw: string): readonly Split[] {
    const { idAt, valueAt, names } = this.#header;
    const lastAt = Math.max(idAt, valueAt);
    if (lastAt === names.length - 1 || raw.includes(`"${cells[valueAt]}"`)) return [];
    const splits: Split[] = [];
    for (let at = 0; at <= lastAt; at++) {
      const split = at === idAt ? null : this.#splitAt(at, cells, raw);
      if (split === null) continue;
      const hasId = parseTxId(cells[at < idAt ? idAt + 1 : idAt]).ok;
      const hasValue = at >= valueAt || parseValueInput(cells[valueAt + 1], 256).ok;
      if (hasId && hasValue) splits.push(split);
    }
    return splits;
  }

  #splitAt(at: number, cells: readonly string[], raw: string): Split | null {
    const { delimiter, valueAt } = this.#header;
    const [first = "", second = ""] = cells.slice(at, at + 2);
    const text = `${first}${delimiter}${second}`;
    if (GROUPED_NUMBER.test(text)) return raw.includes(text) ? { at, text, form: "number" } : null;
    if (at === valueAt || !LETTER.test(first) || second === "") return null;
    const phrase = `${first}${delimiter} ${second}`;
    const spacesEveryCell = raw.split(`${delimiter} `).length >= cells.length;
    if (raw.includes(phrase) && !spacesEveryCell) return { at, text: phrase, form: "phrase" };
    return LETTER.test(second) && raw.includes(text) ? { at, text, form: "words" } : null;
  }

  #isShifted({ at, text, form }: Split): boolean {
    const { valueAt } = this.#header;
    // No number is written with a leading zero.
    if (at === valueAt && text.includes(",0")) return true;
    const spilledInto = Math.max(at, valueAt) + 1;
    if (form === "words") return this.#holdsNumbers(at + 1) && !this.#holdsNumbers(spilledInto);
    return !this.#holdsNumbers(spilledInto);
  }

  #holdsNumbers(at: number): boolean {
    const balance = this.#numberBalance[at];
    return balance === undefined ? NAME_OF_NUMBERS.test(this.#header.names[at] ?? "") : balance > 0;
  }
}

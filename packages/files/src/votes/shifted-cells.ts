import { err, parseTxId, parseValueInput } from "@quorate/core";
import type { Columns, Row } from "./columns.ts";

export interface Header extends Columns {
  readonly line: number;
  readonly delimiter: string;
  readonly names: readonly string[];
  /** Whether it has a space after a delimiter. */
  readonly isSpaced: boolean;
}

/** Two neighbouring cells that may be one. */
interface Split {
  /** The first of the two. */
  readonly at: number;
  readonly text: string;
  /**
   * `number`: 1,500. `padded`: 1,050. `round`: 1,000. `phrase`: Doe, Jo. `words`: Doe,Jo, which is
   * also how most good rows look.
   */
  readonly form: "number" | "padded" | "round" | "phrase" | "words";
  /** The number goes on like an amount: 1,500.00 or 1,250,000. */
  readonly isLong?: boolean;
}

interface Suspect extends Split {
  readonly line: number;
  readonly value: string;
}

/** A column's cells by kind, in the rows that are beyond doubt. */
interface Cells {
  numbers: number;
  /** The numbers with a leading zero. */
  padded: number;
  texts: number;
  empty: number;
  /** The numbers of three digits. These are counted in all rows. */
  groups: number;
}

const GROUPED_NUMBER = /^[1-9]\d{0,2},\d{3}(?:\.\d+)?$/;
const GROUP = /^\d{3}(?:\.\d+)?$/;
const NUMBER = /^-?(?:\d+(?:\.\d+)?|0x[\da-f]+)$/i;
const LETTER = /\p{L}/u;
const PADDED = /^0\d/;
/** A column's name counts only if its other rows say nothing. */
const NAME_OF_NUMBERS =
  /amount|block|code|cost|(?<!ac)count|fee|gas|hours|index|nonce|number|price|qty|quantity|rate|tax|total|weight/i;
const NAME_OF_REMARKS =
  /not[aei]|memo|remar|[ck]omm?ent|descri|reason|purpose|message|text|label|name|payee|recipient|info|detail|merkung|zweck|observa/i;
/** One missing invoice number among many is no sign of a shift. */
const EMPTY_SHARE_MIN = 0.1;
/** Two numbers have the same width by chance. */
const SAME_WIDTH_MIN = 3;
/** Rows that are kept for each place and form of a split: as many as an error shows. */
const SUSPECTS_MAX = 20;

/**
 * Finds rows in which an unquoted delimiter may have split a cell. If such a row also leaves out its
 * empty last cell, it has as many cells as the header, and its vote is wrong.
 *
 * A row is suspect if joining two of its cells gives another valid vote. The rest of the file then
 * decides: `a,1,500` stops it if the third column otherwise holds text, is often empty, or is named
 * like a remark. A row with a sign of its own, such as `a,1,050`, stops it unless other rows speak
 * for it. A row that quotes its value is taken as written.
 */
export class ShiftedCells {
  readonly #header: Header;
  readonly #columns: readonly Cells[];
  readonly #suspects = new Map<string, Suspect[]>();
  #rows = 0;
  #rowsInDoubt = 0;

  constructor(header: Header) {
    this.#header = header;
    this.#columns = header.names.map(() => ({
      numbers: 0,
      padded: 0,
      texts: 0,
      empty: 0,
      groups: 0,
    }));
  }

  /**
   * @param raw the row as it is written
   * @returns whether the row could be read two ways
   */
  add(line: number, cells: readonly string[], raw: string): boolean {
    const splits = this.#splitsOf(cells, raw);
    const value = cells[this.#header.valueAt] ?? "";
    for (const split of splits) {
      const key = keyOf(split);
      const kept = this.#suspects.get(key) ?? [];
      if (kept.length < SUSPECTS_MAX) this.#suspects.set(key, [...kept, { ...split, line, value }]);
    }
    this.#rows++;
    for (const [at, column] of this.#columns.entries())
      if (GROUP.test(cells[at] ?? "")) column.groups++;
    const isInDoubt = splits.some(({ form }) => form !== "words");
    if (isInDoubt) this.#rowsInDoubt++;
    else this.#count(cells);
    return isInDoubt;
  }

  /** Call it after the last row. */
  problems(): readonly Row[] {
    const shifted = [...this.#suspects.values()].flat().filter((split) => this.#isShifted(split));
    const byLine = new Map(shifted.map((suspect) => [suspect.line, suspect]));
    return Array.from(byLine.values(), (suspect) => ({
      line: suspect.line,
      cells: err(adviceOn(suspect)),
    })).sort((a, b) => a.line - b.line);
  }

  #count(cells: readonly string[]): void {
    for (const [at, column] of this.#columns.entries()) {
      const cell = cells[at] ?? "";
      if (cell === "") column.empty++;
      else if (NUMBER.test(cell)) column.numbers++;
      else column.texts++;
      if (PADDED.test(cell)) column.padded++;
    }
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
    const [first = "", second = "", third = ""] = cells.slice(at, at + 3);
    const text = `${first}${delimiter}${second}`;
    if (GROUPED_NUMBER.test(text)) {
      const isLong = second.includes(".") || GROUP.test(third);
      return raw.includes(text) ? { at, text, form: formOfGroup(second), isLong } : null;
    }
    if (at === valueAt || !LETTER.test(first) || second === "") return null;
    const phrase = `${first}${delimiter} ${second}`;
    const spacesEveryCell = raw.split(`${delimiter} `).length >= cells.length;
    if (raw.includes(phrase) && !spacesEveryCell) return { at, text: phrase, form: "phrase" };
    return LETTER.test(second) && raw.includes(text) ? { at, text, form: "words" } : null;
  }

  #isShifted(split: Split): boolean {
    const { at, form, isLong = false } = split;
    const { valueAt } = this.#header;
    const spilledInto = Math.max(at, valueAt) + 1;
    const hasTextAmongNumbers = this.#holdsNumbers(at + 1) && !this.#holdsNumbers(spilledInto);
    if (form === "words") return hasTextAmongNumbers;
    if (this.#holdsText(spilledInto)) return true;
    const expectsNumber = this.#holdsNumbers(spilledInto);
    const isAlone = this.#suspects.get(keyOf(split))?.length === 1;
    if (isLong && !expectsNumber) return true;
    if (form === "number") return false;
    if (form === "phrase")
      return hasTextAmongNumbers || (isAlone && !expectsNumber && !this.#header.isSpaced);
    // A code may have leading zeros, but an amount has none.
    if (this.#columns[at + 1]?.padded !== 0) return false;
    if (form === "padded" && this.#hasOneWidth(at + 1)) return false;
    const standsOut = form === "round" || isAlone;
    return at === valueAt ? standsOut || expectsNumber : standsOut && !expectsNumber;
  }

  /** Whether every row has three digits here, also one that is beyond doubt. */
  #hasOneWidth(at: number): boolean {
    const { numbers = 0, groups = 0 } = this.#columns[at] ?? {};
    return numbers > 0 && groups === this.#rows && groups >= SAME_WIDTH_MIN;
  }

  #holdsNumbers(at: number): boolean {
    const { numbers = 0, texts = 0 } = this.#columns[at] ?? {};
    if (numbers + texts > 0) return numbers > texts;
    return NAME_OF_NUMBERS.test(this.#header.names[at] ?? "");
  }

  /** Whether the file gives a reason to expect no number in this column. */
  #holdsText(at: number): boolean {
    if (this.#holdsNumbers(at)) return false;
    const { idAt, names } = this.#header;
    const { texts = 0, empty = 0 } = this.#columns[at] ?? {};
    const isOftenEmpty = empty >= EMPTY_SHARE_MIN * (empty + this.#rowsInDoubt);
    if (texts > 0 || isOftenEmpty) return true;
    // An id may be a number. It is in doubt only if the row could have left out its last cell.
    return NAME_OF_REMARKS.test(names.at(at === idAt ? -1 : at) ?? "");
  }
}

const keyOf = ({ at, form, isLong }: Split): string => `${at} ${form} ${isLong}`;

function formOfGroup(digits: string): Split["form"] {
  if (digits.startsWith("000")) return "round";
  return digits.startsWith("0") ? "padded" : "number";
}

function adviceOn({ text, form, value }: Suspect): string {
  const doubt =
    form === "phrase" || form === "words"
      ? "cell, which shifts the later ones: quote it"
      : "number, or the start of one: write it without commas";
  return `"${text}" may be one ${doubt}, and end the row with a delimiter for each empty cell. If the row is right, put its value in quotes: "${value}"`;
}

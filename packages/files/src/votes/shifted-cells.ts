import { err, parseTxId, parseValueInput } from "@quorate/core";
import { type Columns, PROBLEMS_SHOWN_MAX, type Row } from "./columns.ts";

export interface Header extends Columns {
  readonly line: number;
  readonly delimiter: string;
  readonly names: readonly string[];
}

/** Two adjacent cells that may be a single cell, split by an unquoted delimiter. */
interface Split {
  /** The column of the first cell. */
  readonly at: number;
  readonly text: string;
  /**
   * What the two cells look like when joined. `number`: 1,500. `padded`: 1,050. `long`: 1,500.00 or
   * 1,250,000. `phrase`: Doe, Jo. `words`: Doe,Jo, which is also how most correct rows look.
   */
  readonly form: "number" | "padded" | "long" | "phrase" | "words";
}

/**
 * The rows in which a cell may have been split in the same way and in the same column. They are all
 * accepted or all refused.
 */
interface Suspects {
  readonly split: Split;
  readonly lines: number[];
  /** The error texts of the first rows. The remaining rows are only counted. */
  readonly messages: string[];
}

const GROUPED_NUMBER = /^[1-9]\d{0,2},\d{3}(?:\.\d+)?$/;
const GROUP = /^\d{3}(?:\.\d+)?$/;
const NUMBER = /^-?(?:\d+(?:\.\d+)?|0x[\da-f]+)$/i;
const LETTER = /\p{L}/u;
/**
 * Column names that suggest numbers. The name is consulted only if no unambiguous row fills that
 * column.
 */
const NAME_OF_NUMBERS =
  /amount|block|code|cost|(?<!ac)count|fee|gas|hours|index|nonce|number|price|qty|quantity|rate|tax|total|weight/i;
const NAME_OF_ACCOUNTS = /account[\s_-]?(?:id|no|nr|num)?\.?$/i;
const NAME_OF_INVOICES = /invoice/i;

/**
 * Finds rows in which an unquoted delimiter may have split a cell. If such a row also leaves out its
 * empty last cell, it has as many cells as the header, and its vote is wrong.
 *
 * A row is suspect if joining two of its cells gives another valid vote, unless it quotes its value.
 * A suspect row such as `a,1,500` is refused unless the file shows that the third column holds
 * numbers. `a,1,050` is refused even then, except in a sequence of invoice numbers.
 *
 * Do not tune this rule: every change either refuses files that worked, or casts wrong votes.
 * A correct file that it refuses is cast with `--as-written`.
 */
export class ShiftedCells {
  readonly #header: Header;
  /**
   * For each column, the count of numeric cells minus that of other non-empty cells, over the
   * unambiguous rows.
   */
  readonly #numberBalance: number[] = [];
  readonly #suspects = new Map<string, Suspects>();
  /** The number in the column after the vote's value, in the previous row. */
  #previousNeighbour: number | null = null;
  /**
   * Whether the cell after the value has increased by one in every row. Null before the second row.
   */
  #isNeighbourConsecutive: boolean | null = null;

  constructor(header: Header) {
    this.#header = header;
  }

  /**
   * Checks one row for a cell that may have been split.
   * @param raw the row as it is written
   * @returns whether the row could be read two ways
   */
  add(line: number, cells: readonly string[], raw: string): boolean {
    const { valueAt } = this.#header;
    const splits = this.#splitsOf(cells, raw);
    for (const split of splits) this.#addSuspect(split, line, cells[valueAt] ?? "");
    this.#noteNeighbour(Number(cells[valueAt + 1]));
    const isAmbiguous = splits.some(({ form }) => form !== "words");
    if (!isAmbiguous) this.#countNumbers(cells);
    return isAmbiguous;
  }

  /** The refused rows, in the file's order. Call it after the last row. */
  *problems(): Generator<Row> {
    const byLine = new Map<number, string>();
    for (const { split, lines, messages } of this.#suspects.values()) {
      if (!this.#mayBeShifted(split)) continue;
      for (const [at, line] of lines.entries())
        byLine.set(line, messages[at] ?? "its cells may have shifted");
    }
    for (const [line, message] of [...byLine].sort(([a], [b]) => a - b))
      yield { line, cells: err(message), isAmbiguous: true };
  }

  #addSuspect(split: Split, line: number, value: string): void {
    const key = `${split.at} ${split.form}`;
    const suspects = this.#suspects.get(key) ?? { split, lines: [], messages: [] };
    this.#suspects.set(key, suspects);
    suspects.lines.push(line);
    if (suspects.messages.length < PROBLEMS_SHOWN_MAX)
      suspects.messages.push(adviceOn(split, value));
  }

  #noteNeighbour(neighbour: number): void {
    if (this.#previousNeighbour !== null && this.#isNeighbourConsecutive !== false)
      this.#isNeighbourConsecutive = neighbour === this.#previousNeighbour + 1;
    this.#previousNeighbour = neighbour;
  }

  #countNumbers(cells: readonly string[]): void {
    for (const [at, cell] of cells.entries())
      if (cell !== "")
        this.#numberBalance[at] = (this.#numberBalance[at] ?? 0) + (NUMBER.test(cell) ? 1 : -1);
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
      const form = formOfNumber(second, third);
      return raw.includes(text) ? { at, text, form } : null;
    }
    if (at === valueAt || !LETTER.test(first) || second === "") return null;
    const phrase = `${first}${delimiter} ${second}`;
    const spacesEveryCell = raw.split(`${delimiter} `).length >= cells.length;
    if (raw.includes(phrase) && !spacesEveryCell) return { at, text: phrase, form: "phrase" };
    return LETTER.test(second) && raw.includes(text) ? { at, text, form: "words" } : null;
  }

  #mayBeShifted({ at, form }: Split): boolean {
    const { valueAt } = this.#header;
    const spilledInto = Math.max(at, valueAt) + 1;
    if (this.#holdsConsecutiveInvoices(spilledInto)) return false;
    // A leading zero, as in 1,050, is common after a thousands separator and rare in a separate
    // number, so assume that the value was split.
    if (at === valueAt && form === "padded") return true;
    if (this.#holdsNumbers(spilledInto)) return false;
    if (form === "number" && this.#holdsShortAccounts(spilledInto)) return false;
    // Two words are suspect only if the second is in a column of numbers.
    return form !== "words" || this.#holdsNumbers(at + 1);
  }

  #holdsNumbers(at: number): boolean {
    const balance = this.#numberBalance[at];
    return balance === undefined ? NAME_OF_NUMBERS.test(this.#header.names[at] ?? "") : balance > 0;
  }

  /**
   * Whether the column's name suggests account numbers. An account column may also hold names, so
   * this guess is used only if the file has no unambiguous row.
   */
  #holdsShortAccounts(at: number): boolean {
    const hasUnambiguousRow = this.#numberBalance.length > 0;
    return !hasUnambiguousRow && NAME_OF_ACCOUNTS.test(this.#header.names[at] ?? "");
  }

  /**
   * Whether the column holds consecutive invoice numbers. If so, no row can have an extra delimiter
   * before that column, because that would break the sequence.
   */
  #holdsConsecutiveInvoices(at: number): boolean {
    const { names, valueAt } = this.#header;
    const isConsecutive = at === valueAt + 1 && this.#isNeighbourConsecutive === true;
    return isConsecutive && NAME_OF_INVOICES.test(names[at] ?? "");
  }
}

function formOfNumber(group: string, nextCell: string): Split["form"] {
  if (group.startsWith("0")) return "padded";
  return group.includes(".") || GROUP.test(nextCell) ? "long" : "number";
}

function adviceOn({ text, form }: Split, value: string): string {
  const doubt =
    form === "phrase" || form === "words"
      ? "cell, which shifts the later ones: quote it"
      : "number, or the start of one: write it without commas";
  return `"${text}" may be one ${doubt}, and end the row with a delimiter for each empty cell. If the row is right, give --as-written, or put its value in quotes: "${value}"`;
}

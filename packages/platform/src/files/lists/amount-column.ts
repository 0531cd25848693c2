import { err, ok, type Result, showCell } from "@quorate/core";

export interface Doubt {
  readonly line: number;
  readonly why: string;
}

interface Sample {
  readonly line: number;
  readonly text: string;
}

const DECIMAL = /^(-?)(0|[1-9]\d{0,99})(?:([.,])(\d{1,99}))?$/;
/** Matches 1.500 and 1,500, in which the mark may separate thousands. */
const MAYBE_THOUSANDS = /^-?[1-9]\d{0,2}[.,]\d{3}$/;
/** Spreadsheets keep this many significant digits. */
const SPREADSHEET_DIGITS = 15;
/** An exact amount of this length equals a double with a chance of about one in a hundred. */
const DOUBLE_SUSPECT_LENGTH = 19;
/** Matches the error of a sum or a product of doubles, as in 0.30000000000000004. */
const DOUBLE_NOISE = /(?:0{8}|9{8})\d{1,3}$/;
const AS_WRITTEN = "If the amounts are right, give --as-written";

/**
 * Converts the amounts of one column to base units, and collects the doubts that only the whole
 * column can settle: whether a mark separates decimals, and whether the amounts were rounded.
 */
export class AmountColumn {
  readonly #decimals: number | undefined;
  /** The first amount with a decimal mark. All others must have the same mark. */
  #marked: (Sample & { readonly mark: string }) | null = null;
  /** Whether an amount's mark can only be a decimal mark. */
  #isMarkProven = false;
  #spreadsheetSuspect: Sample | null = null;
  #outgrowsSpreadsheet = false;
  #doubleSuspect: Sample | null = null;
  #outgrowsDouble = false;

  /** @param decimals undefined if the amounts are base units already */
  constructor(decimals: number | undefined) {
    this.#decimals = decimals;
  }

  /** Returns an amount in base units. A text that is no decimal number is left to `parseCell`. */
  convert(text: string, line: number): Result<string, string> {
    const decimals = this.#decimals;
    if (decimals === undefined)
      return /^\d+[.,]\d+$/.test(text)
        ? err(
            `${showCell(text)} has a separator, which may mean thousands or decimals: write whole base units in digits only, or give --decimals`,
          )
        : ok(text);
    if (/^0x/i.test(text))
      return err(`${showCell(text)} is hexadecimal, but --decimals converts only decimal numbers`);
    if (/^[.,]\d{1,60}$/.test(text))
      return err(`${showCell(text)} has no digit before its mark: write 0${text}`);
    const [, sign, whole, mark, fraction = ""] = DECIMAL.exec(text) ?? [];
    if (whole === undefined)
      return /^-?\d+(?:[.,'’_\s]\d+)+$/.test(text)
        ? err(
            `${showCell(text)} is not a plain decimal number: write it without separators of thousands or leading zeros`,
          )
        : ok(text);
    if (mark !== undefined) {
      this.#marked ??= { line, text, mark };
      if (mark !== this.#marked.mark)
        return err(
          `${showCell(text)} has another mark than ${showCell(this.#marked.text)} on line ${this.#marked.line}, so one may separate thousands: use only a decimal point`,
        );
      this.#isMarkProven ||= !MAYBE_THOUSANDS.test(text);
    }
    if (/[1-9]/.test(fraction.slice(decimals)))
      return err(
        `${showCell(text)} has more than ${decimals} decimals, so it is not a whole number of base units: round it at its source, or correct --decimals`,
      );
    return ok(BigInt(sign + whole + fraction.slice(0, decimals).padEnd(decimals, "0")).toString());
  }

  /**
   * Looks for the traces of rounding in a valid amount. One exact amount clears the column.
   * @param units the canonical cell
   */
  inspect(units: string, text: string, line: number): void {
    if (this.#outgrowsDouble || units.length <= SPREADSHEET_DIGITS) return;
    const written = this.#decimals === undefined ? units : text;
    const [whole = "", padded = ""] = written.replace("-", "").split(/[.,]/);
    const fraction = padded.replace(/0+$/, "");
    // The zeros that scale a whole number are no trace of rounding.
    const digits = fraction === "" ? whole : units.replace("-", "");
    const significant = digits.replace(/0+$/, "").length;
    if (significant === SPREADSHEET_DIGITS && digits.length > significant)
      this.#spreadsheetSuspect ??= { line, text };
    if (significant <= SPREADSHEET_DIGITS) return;
    this.#outgrowsSpreadsheet = true;
    const amount = BigInt(digits);
    const isPowerOfTwo = (amount & (amount - 1n)) === 0n;
    // Floating point may have been used before or after the conversion to base units.
    const isWrittenDouble = fraction !== "" && isDecimalDouble(whole, fraction);
    // An exact amount with this many significant digits rarely leaves decimals unused.
    const endsLikeDouble = fraction.length < (this.#decimals ?? 0) || DOUBLE_NOISE.test(fraction);
    const isLong = digits.length >= DOUBLE_SUSPECT_LENGTH && !isPowerOfTwo;
    if (!isWrittenDouble && !isDouble(digits, significant)) this.#outgrowsDouble = true;
    else if (isLong || (isWrittenDouble && endsLikeDouble)) this.#doubleSuspect ??= { line, text };
  }

  /**
   * Call it after the last row.
   * @param hasDecimalPoint whether the file's format implies that a point marks decimals
   */
  *doubts(hasDecimalPoint: boolean): Generator<Doubt> {
    const marked = this.#marked;
    if (marked !== null && !this.#isMarkProven && !(hasDecimalPoint && marked.mark === "."))
      yield {
        line: marked.line,
        why: `the mark in ${showCell(marked.text)} may separate thousands or decimals, and no other row shows which: remove separators of thousands. If it marks decimals, give --as-written`,
      };
    if (this.#spreadsheetSuspect !== null && !this.#outgrowsSpreadsheet)
      yield {
        line: this.#spreadsheetSuspect.line,
        why: `${showCell(this.#spreadsheetSuspect.text)} looks rounded: no amount has more than 15 significant digits, which is all that a spreadsheet keeps. Export the list from its source, with the amounts as text. ${AS_WRITTEN}`,
      };
    if (this.#doubleSuspect !== null && !this.#outgrowsDouble)
      yield {
        line: this.#doubleSuspect.line,
        why: `${showCell(this.#doubleSuspect.text)} looks rounded: every long amount is a floating-point number. Compute and export the amounts as integers. ${AS_WRITTEN}`,
      };
  }
}

/** Whether a double prints as this number, in its shortest form or with as many decimals. */
function isDecimalDouble(whole: string, fraction: string): boolean {
  const written = `${whole}.${fraction}`;
  const double = Number(written);
  return String(double) === written || double.toFixed(fraction.length) === written;
}

/** Whether these are the digits of a double: all of them, or the shortest that identify it. */
function isDouble(digits: string, significant: number): boolean {
  const double = Number(digits);
  const shortest = double.toExponential().replaceAll(/\.|e.*/g, "");
  return shortest === digits.slice(0, significant) || BigInt(double) === BigInt(digits);
}

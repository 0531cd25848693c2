import type { DocumentComparison, DocumentView } from "@quorate/api";
import { amountColumnsOf, parseListTypes, unwrap } from "@quorate/core";
import { usageError } from "../../shell/failure.ts";

type Cells<Cell> = readonly Cell[] | null;

/** Rewrites a list's amounts for people, such as 1500 with three decimals as 1.5. It never rounds. */
export class WholeUnits {
  /** By column. */
  readonly #decimals: ReadonlyMap<number, number | undefined>;

  /**
   * @param decimals one for each column of amounts. Without them, nothing is rewritten
   * @throws CliError if they do not fit the list
   */
  constructor({ types }: DocumentView, decimals: readonly number[] | undefined) {
    const columns = types === null ? [] : amountColumnsOf(unwrap(parseListTypes(types)));
    if (decimals !== undefined && decimals.length !== columns.length)
      throw usageError(
        `--decimals needs one number for each column of integers after the key, and ${types?.join(",") ?? "a document"} has ${columns.length}`,
      );
    this.#decimals = new Map(columns.map((column, at) => [column, decimals?.[at]]));
  }

  ofDocument<Document extends Pick<DocumentView, "totals">>(document: Document): Document {
    return { ...document, totals: this.#ofCells(document.totals) };
  }

  ofComparison(other: DocumentComparison): DocumentComparison {
    const { document, difference } = other;
    if (difference?.kind !== "list") return other;
    const rows = difference.rows.map(({ key, here, there }) => ({
      key,
      here: this.#ofCells(here),
      there: this.#ofCells(there),
    }));
    return {
      ...other,
      document: document && this.ofDocument(document),
      difference: { ...difference, rows },
    };
  }

  #ofCells<Cell extends string | null>(cells: Cells<Cell>): Cells<Cell | string> {
    return cells?.map((cell, at) => cell && withPoint(cell, this.#decimals.get(at) ?? 0)) ?? null;
  }
}

function withPoint(units: string, decimals: number): string {
  if (decimals === 0) return units;
  const sign = units.startsWith("-") ? "-" : "";
  const digits = units.slice(sign.length).padStart(decimals + 1, "0");
  const fraction = digits.slice(-decimals).replace(/0+$/, "");
  return `${sign}${digits.slice(0, -decimals)}${fraction === "" ? "" : "."}${fraction}`;
}

import { err, ok, parseTxId, parseValueInput, type Result } from "@quorate/core";
import { type Layout, placesOf } from "../rows/layout.ts";

/** Column names that the user has chosen instead of the defaults. */
export interface ColumnNames {
  readonly idColumn?: string | undefined;
  readonly valueColumn?: string | undefined;
}

const ID_NAMES = ["id", "txid", "tx", "transaction", "transactionid"];
const NOT_TEXT = ["the id must be a string", "the value must be a string or a number"] as const;

/** A file of votes has two columns: the id, and the value. */
export function voteLayout(chosen: ColumnNames): Layout {
  const { idColumn = "id", valueColumn = "value" } = chosen;
  return {
    aRow: "a vote",
    wantedColumns: `"${idColumn}" and "${valueColumn}" (--id-column and --value-column choose other names)`,
    unnamedCells: null,
    findColumns: (names) => findColumns(names, chosen),
    fits,
    looksLikeRow: (cells) => cells.every((text, column) => fits(column, text)),
    textOfJson: (column, value) =>
      typeof value === "string" ? ok(value) : err(NOT_TEXT[column === 0 ? 0 : 1]),
    explainTotal: (label) =>
      `"${label}" looks like a sum and not an id: remove the row, or vote on that id alone`,
  };
}

function fits(column: number, text: string): boolean {
  return column === 0 ? parseTxId(text).ok : parseValueInput(text, 256).ok;
}

function findColumns(
  names: readonly string[],
  { idColumn, valueColumn = "value" }: ColumnNames,
): Result<readonly number[], string> | null {
  const [idAt, secondId] = placesOf(names, idColumn === undefined ? ID_NAMES : [idColumn]);
  const [valueAt, secondValue] = placesOf(names, [valueColumn]);
  if (idAt === undefined || valueAt === undefined) return null;
  if (idAt === valueAt) return err("the id and the value must be different columns");
  if (secondId !== undefined)
    return err(
      `both "${names[idAt]}" and "${names[secondId]}" could be the id: rename one, or choose with --id-column`,
    );
  if (secondValue !== undefined) return err(`two columns are named "${valueColumn}": rename one`);
  return ok([idAt, valueAt]);
}

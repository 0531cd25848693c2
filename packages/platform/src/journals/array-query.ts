import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import { corruption } from "../sqlite/file-error.ts";

/** Runs a statement, and returns each row as a list of its columns. */
export type ArrayQuery = <Row = unknown[]>(sql: string, ...values: SQLInputValue[]) => Row[];

/** For tables whose numbers are all safe integers, so that a larger one is damage. */
export function arrayQueryOf(database: DatabaseSync): ArrayQuery {
  const statements = new Map<string, StatementSync>();
  return <Row>(sql: string, ...values: SQLInputValue[]): Row[] => {
    const statement = statements.getOrInsertComputed(sql, () => {
      const prepared = database.prepare(sql);
      prepared.setReturnArrays(true);
      return prepared;
    });
    try {
      return statement.all(...values) as Row[];
    } catch (cause) {
      throw cause instanceof RangeError ? corruption("a number is damaged", cause) : cause;
    }
  };
}

/** `doctor` does not migrate a file, so it may meet one that lacks a newer table. */
export function hasTable(database: DatabaseSync, name: string): boolean {
  return database.prepare("SELECT 1 FROM sqlite_schema WHERE name = ?").get(name) !== undefined;
}

import { globSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { within } from "../within.ts";

/** Two searches of a node, 5 s apart. One that is stopped or behind, or after a restore, gives no verdict. */
const VERDICTS_MS = 12_000;

const reviewsIn = (directory: string): string[] =>
  globSync("**/votes.journal.records", { cwd: directory });

function keysIn(file: string, state: string): string[] {
  using database = new DatabaseSync(file, { readOnly: true, timeout: 5_000 });
  // A node may have been killed before it made its tables.
  if (!database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'suspect'").get()) return [];
  const rows = database.prepare("SELECT key FROM suspect WHERE state = ?").all(state);
  return rows.map(({ key }) => String(key));
}

/** Lets the nodes below a folder judge the records whose claim they have missed. */
export async function awaitVerdicts(directory: string): Promise<void> {
  const files = reviewsIn(directory).map((name) => join(directory, name));
  await within(VERDICTS_MS, async () => files.every((file) => !keysIn(file, "unjudged").length));
}

/** Each node below a folder that has raised UnexplainedRecord, whether it still runs or not. */
export function unexplainedRecords(directory: string): string[] {
  return reviewsIn(directory).flatMap((name) => {
    const keys = keysIn(join(directory, name), "unexplained");
    return keys.length === 0 ? [] : `${name} calls ${keys.length} records unexplained: ${keys[0]}`;
  });
}

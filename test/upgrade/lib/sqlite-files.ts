import { DatabaseSync } from "node:sqlite";

/** The rows of every table of any SQLite file, without its mark. */
export function rowsOf(file: string): Map<string, unknown[]> {
  using database = new DatabaseSync(file);
  const tables = database
    .prepare("SELECT name FROM sqlite_schema WHERE type = 'table' AND name <> 'schema_version'")
    .all();
  return new Map(
    tables.map(({ name }) => [
      name,
      database.prepare(`SELECT * FROM "${String(name)}" ORDER BY 1`).all(),
    ]),
  );
}

/** The statement that has made each table, index and trigger, by name. */
export function schemaOf(file: string): Record<string, string> {
  using database = new DatabaseSync(file);
  const rows = database.prepare("SELECT name, sql FROM sqlite_schema WHERE sql IS NOT NULL").all();
  const tidy = (sql: string) => sql.replaceAll(/\s+/g, " ").replaceAll(/ ?([(),]) ?/g, "$1");
  return Object.fromEntries(rows.map(({ name, sql }) => [name, tidy(sql)]));
}

export { atomically } from "./atomically.ts";
export { corruption, SqliteFileError } from "./file-error.ts";
export { openSqlite, type SqliteFormat } from "./open-sqlite.ts";

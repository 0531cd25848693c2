export { atomically } from "./atomically.ts";
export { corruption, SqliteFileError } from "./file-error.ts";
export { openSqlite, type SqliteAccess, type SqliteFormat, verifySqlite } from "./open-sqlite.ts";

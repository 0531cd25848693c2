export {
  openSqlite,
  type SqliteAccess,
  SqliteFileError,
  type SqliteFormat,
} from "./open-sqlite.ts";

export {
  openSqlite,
  type SqliteAccess,
  SqliteFileError,
  type SqliteFormat,
  verifySqlite,
} from "./open-sqlite.ts";

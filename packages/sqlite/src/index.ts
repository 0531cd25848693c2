export { atomically } from "./atomically.ts";
export {
  openSqlite,
  type SqliteAccess,
  SqliteFileError,
  type SqliteFormat,
  verifySqlite,
} from "./open-sqlite.ts";

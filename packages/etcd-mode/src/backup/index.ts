export { makeBackup } from "./make-backup.ts";
export type { Manifest } from "./manifest.ts";
export {
  type EtcdRestore,
  etcdRestoreCommand,
  freshToken,
  restoreEtcdMember,
} from "./restore-etcd.ts";
export { restorePostgres } from "./restore-postgres.ts";
export { findRestoreTool } from "./restore-tool.ts";
export { goodBackup, verifyBackup } from "./verify-backup.ts";

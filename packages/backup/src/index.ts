export { BackupError } from "./errors.ts";
export { makeBackup } from "./make-backup.ts";
export type { Manifest } from "./manifest.ts";
export {
  type EtcdMemberAddress,
  etcdRestoreCommand,
  freshToken,
  restoreEtcdMember,
} from "./restore-etcd.ts";
export { goodBackup, type RestoreReport, restorePostgres } from "./restore-postgres.ts";
export { verifyBackup } from "./verify-backup.ts";

export {
  type EtcdSnapshot,
  type EtcdSnapshotParameters,
  withEtcdSnapshot,
} from "./admin/backup.ts";
export { type EtcdMetrics, etcdMetrics } from "./client/etcd-metrics.ts";
export {
  createEtcdTallyStore,
  type EtcdTallyStore,
  type EtcdTallyStoreDependencies,
  type EtcdTallyStoreOptions,
} from "./etcd-tally-store.ts";
export {
  type EtcdRole,
  type EtcdUser,
  type SecuredEtcd,
  type SecureEtcdParameters,
  secureEtcd,
} from "./admin/secure-etcd.ts";
export { isWrongPassword } from "./client/store-error.ts";

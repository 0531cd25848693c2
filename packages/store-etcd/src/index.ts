export { type EtcdSnapshot, type EtcdSnapshotParameters, withEtcdSnapshot } from "./backup.ts";
export { type EtcdMetrics, etcdMetrics } from "./etcd-metrics.ts";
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
} from "./secure-etcd.ts";
export { isWrongPassword } from "./store-error.ts";

export { withEtcdSnapshot } from "./admin/backup.ts";
export { readEtcdKeys } from "./admin/read-keys.ts";
export { secureEtcd } from "./admin/secure-etcd.ts";
export { etcdMetrics } from "./client/etcd-hosts.ts";
export { isWrongPassword } from "./client/store-error.ts";
export { createEtcdTallyStore, type EtcdTallyStore } from "./etcd-tally-store.ts";

export { RollbackDetector } from "./rollback-detector.ts";
export { BATCHING, type NodeStore, wireEtcd } from "./wire-etcd.ts";

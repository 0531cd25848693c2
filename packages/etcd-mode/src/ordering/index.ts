export { RollbackDetector } from "./rollback-detector.ts";
export { BATCHING, type EtcdPorts, type NodeStore, wireEtcd } from "./wire-etcd.ts";

export {
  type AddressPlan,
  BASE_PORT_DEFAULT,
  containerAddresses,
  loopbackAddresses,
  type NodeAddresses,
  portsFrom,
} from "./plan/addresses.ts";
export { type AppName, appCommand, cleanEnvironment } from "./app-command.ts";
export { readReadiness, startApp } from "./app-process.ts";
export { approveCharter } from "./approve-charter.ts";
export { readCharterFile } from "./charter-file.ts";
export {
  type ChainPlace,
  type ClusterPlace,
  type ClusterPlan,
  type ClusterRequest,
  type JoinRequest,
  nodeIdsOf,
  planCluster,
  planJoin,
} from "./plan/cluster-plan.ts";
export { withClusterStore } from "./cluster-store.ts";
export { LocalClusterError, type LocalClusterErrorCode } from "./errors.ts";
export { type RawEntry, readEtcdPrefix } from "./etcd-raw.ts";
export { type InitOutcome, initCluster } from "./init-cluster.ts";
export {
  type AddedNode,
  type AppPlace,
  type LocalApp,
  type LocalCluster,
  type LocalNode,
  type Settings,
  type StartClusterParameters,
  startCluster,
} from "./local-cluster.ts";
export {
  type LocalServers,
  type StartLocalServersParameters,
  startLocalServers,
} from "./local-servers.ts";
export { type Member, makeMember } from "./plan/member.ts";
export { type MisbehavingPeer, startMisbehavingPeer } from "./misbehaving-peer-process.ts";
export type { PlannedFile } from "./plan/planned-file.ts";
export { writeCluster } from "./plan/write-cluster.ts";

export { type AppName, appCommand, bundleOf, cleanEnvironment } from "./app-command.ts";
export { readReadiness, startApp } from "./app-process.ts";
export { initCluster, toolDependencies, withClusterStore } from "./cluster-store.ts";
export { readEtcdPrefix } from "./etcd-raw.ts";
export {
  type AppPlace,
  type LocalApp,
  type LocalCluster,
  type LocalNode,
  managedApp,
  type Settings,
  type StartClusterParameters,
  startCluster,
} from "./local-cluster.ts";
export { type LocalServers, startLocalServers } from "./local-servers.ts";
export { type MisbehavingPeer, startMisbehavingPeer } from "./misbehaving-peer.ts";
export {
  type AddressPlan,
  BASE_PORT_DEFAULT,
  containerAddresses,
  loopbackAddresses,
  portsFrom,
} from "./plan/addresses.ts";
export {
  type ClusterPlace,
  type ClusterRequest,
  nodeIdsOf,
  planCluster,
  planJoin,
} from "./plan/cluster-plan.ts";
export { type Member, makeMember } from "./plan/member.ts";
export { writeCluster } from "./plan/write-cluster.ts";

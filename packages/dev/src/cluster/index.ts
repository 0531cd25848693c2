export { type AppName, appCommand, bundleOf, cleanEnvironment } from "./app-command.ts";
export { readReadiness, startApp } from "./app-process.ts";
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

// Re-exported because release 0.1.0 exported them from this package. New code imports them from
// `@quorate/provision`.
export {
  type AddressPlan,
  BASE_PORT_DEFAULT,
  type ClusterPlace,
  type ClusterRequest,
  containerAddresses,
  initCluster,
  loopbackAddresses,
  makeMember,
  type Member,
  nodeIdsOf,
  planCluster,
  planJoin,
  portsFrom,
  toolDependencies,
  withClusterStore,
  writeCluster,
} from "@quorate/provision";

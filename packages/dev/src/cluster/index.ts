export { appCommand, type AppName, bundleOf, cleanEnvironment } from "./app-command.ts";
export { readReadiness, startApp } from "./app-process.ts";
export { readEtcdPrefix } from "./etcd-raw.ts";
export {
  type AppPlace,
  type LocalApp,
  type LocalCluster,
  type LocalNode,
  managedApp,
  type Settings,
  startCluster,
  type StartClusterParameters,
} from "./local-cluster.ts";
export { type LocalServers, startLocalServers } from "./local-servers.ts";
export { type MisbehavingPeer, startMisbehavingPeer } from "./misbehaving-peer.ts";

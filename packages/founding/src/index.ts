export {
  type AddressPlan,
  BASE_PORT_DEFAULT,
  containerAddresses,
  loopbackAddresses,
  type NodeAddresses,
  portsFrom,
} from "./addresses.ts";
export {
  type ClusterPlace,
  type ClusterRequest,
  type Endpoints,
  NEW_LOG,
  nodeIdsOf,
  OPERATOR_FILE,
  planCluster,
  planJoin,
  withConfiguration,
} from "./cluster-plan.ts";
export { initCluster, toolDependencies, withClusterStore } from "./cluster-store.ts";
export { LocalClusterError } from "./errors.ts";
export { makeEvmKey, makeMember, makeRemoteMember, type Member } from "./member.ts";
export { configFile, type PlannedFile, secretFile } from "./planned-file.ts";
export { writeCluster } from "./write-cluster.ts";

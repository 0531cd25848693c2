export { initCluster, toolDependencies, withClusterStore } from "./cluster-store.ts";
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
  nodeIdsOf,
  OPERATOR_FILE,
  planCluster,
  planJoin,
} from "./cluster-plan.ts";
export { type Member, makeEvmKey, makeMember } from "./member.ts";
export { writeCluster } from "./write-cluster.ts";
export { configFile, type PlannedFile, secretFile } from "./planned-file.ts";
export { LocalClusterError } from "./errors.ts";

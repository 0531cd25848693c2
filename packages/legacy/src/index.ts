export { type ClusterReport, migrateCluster } from "./migration/cluster.ts";
export { joinCluster, type JoinReport } from "./migration/join.ts";
export { type LookUp, lookUpOldId } from "./migration/look-up.ts";
export { prepareTrustee } from "./migration/prepare.ts";
export { readOldNode, readOldSubmitter } from "./source/configuration.ts";

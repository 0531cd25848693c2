export {
  type ClusterChain,
  type ClusterFile,
  clusterFingerprint,
  type ClusterMember,
  type ClusterServers,
  formatClusterFile,
  loadClusterFile,
  type MemberBox,
  parseClusterFile,
} from "./cluster-file.ts";
export { lineOfKey, parseSavedJson, readJson } from "./json.ts";
export { FILE_BYTES_MAX } from "./limits.ts";
export {
  openForWriting,
  ensureFile,
  giveToOwner,
  makeDirectory,
  type Owner,
  ownerOfNewFiles,
  saveFile,
} from "./owners.ts";
export { decodeText, type FileProblem, readBytes, readText } from "./read-file.ts";
export { loadCard, loadCertificate, loadCharter, loadEvidence } from "./signed-files.ts";

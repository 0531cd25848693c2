// Exports for Quorate's own packages only. They may change in any release.
export { tablesAheadOfSequences } from "./sequences.ts";
export { CONNECTIONS_SPARED } from "./connect/pool-size.ts";
export { inspectServer, type ServerFindings } from "./waits/inspect-server.ts";
export { unusedParameters } from "./connect/protections.ts";
export { findUnverifiedServers } from "./connect/default-tls.ts";

export { type AnvilServer, startAnvil } from "./anvil/start-anvil.ts";
export { stopAll, stopEach } from "./child-registry.ts";
export { isEtcdHealthy } from "./etcd/etcd-status.ts";
export { type EtcdCluster, type EtcdMember, startEtcd } from "./etcd/start-etcd.ts";
export { ensureFromNpm } from "./fetch/npm.ts";
export { NODE_RUNTIME } from "./fetch/pinned.ts";
export { ensureServers } from "./fetch/servers.ts";
export { freePort, listenProblem } from "./free-port.ts";
export { locateAnvil, locateEtcd, postgresClientEnvironment, serverVersions } from "./locate.ts";
export { type PostgresServer, startPostgres } from "./postgres/start-postgres.ts";
export { askJson, askRpc, startTogether, waitReady } from "./server.ts";
export { type LoggedProcess, type ProcessExit, spawnLogged } from "./spawn-logged.ts";
export { waitUntil } from "./wait-until.ts";

// Re-exported because release 0.1.0 exported them from this package. New code imports them from
// `@quorate/pki`.
export { type Authority, type Certificate, openAuthority } from "@quorate/pki";

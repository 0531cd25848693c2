export { type Certificate, openAuthority, type Authority } from "./etcd/certificates.ts";
export { stopAll } from "./child-registry.ts";
export { DevkitError, type DevkitErrorCode } from "./errors.ts";
export type { EtcdMember } from "./etcd/etcd-member.ts";
export { freePort } from "./free-port.ts";
export { locateAnvil } from "./anvil/locate-anvil.ts";
export { type EtcdBinaries, locateEtcd } from "./etcd/locate-etcd.ts";
export {
  locatePostgres,
  locatePsql,
  type PostgresBinaries,
  postgresClientEnvironment,
} from "./postgres/locate-postgres.ts";
export { type ServerVersions, serverVersions } from "./server-versions.ts";
export {
  type LoggedProcess,
  type ProcessExit,
  type SpawnLoggedParameters,
  spawnLogged,
} from "./spawn-logged.ts";
export {
  type AnvilAccount,
  type AnvilServer,
  type StartAnvilParameters,
  startAnvil,
} from "./anvil/start-anvil.ts";
export { type EtcdCluster, type StartEtcdParameters, startEtcd } from "./etcd/start-etcd.ts";
export {
  type PostgresServer,
  type StartPostgresParameters,
  startPostgres,
} from "./postgres/start-postgres.ts";
export { type WaitUntilParameters, waitUntil } from "./wait-until.ts";

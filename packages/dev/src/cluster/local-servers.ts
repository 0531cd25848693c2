import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import type { AbortOptions } from "@quorate/core/ports";
import { type AnvilServer, startAnvil } from "../servers/anvil/start-anvil.ts";
import { stopEach } from "../servers/child-registry.ts";
import { type EtcdCluster, startEtcd } from "../servers/etcd/start-etcd.ts";
import { type PostgresServer, startPostgres } from "../servers/postgres/start-postgres.ts";
import { startTogether } from "../servers/server.ts";
import { lacking } from "./errors.ts";

export interface StartLocalServersParameters {
  /** The directory for the data and logs of etcd, PostgreSQL and Anvil. */
  readonly directory: string;
  /** The number of etcd servers. 0 selects BFT mode, and starts neither etcd nor PostgreSQL. */
  readonly etcdMembers: 0 | 1 | 3;
  /** If false, Anvil is not started, and each cluster must be given its own `chain`. */
  readonly withAnvil?: boolean;
  /** Anvil's block time. Default 1. */
  readonly blockTimeSeconds?: number;
  /** The file in which the chain's state is saved while Anvil is stopped. */
  readonly chainFile?: string;
  /**
   * The ports that Anvil and PostgreSQL used before, when resuming servers in this directory. etcd
   * stores its ports itself.
   */
  readonly anvilPort?: number | undefined;
  readonly postgresPort?: number | undefined;
  /** Called with a message as each server comes up. */
  readonly onStarted?: (message: string) => void;
  /** Aborts the start-up. It has no effect once the servers are running. */
  readonly signal?: AbortSignal | undefined;
}

/** The servers that clusters on this machine share. */
export interface LocalServers {
  readonly order: "etcd" | "trustees";
  /** Reading `etcd` or `postgres` throws in BFT mode. */
  readonly etcd: EtcdCluster;
  readonly postgres: PostgresServer;
  /** The local chain. Reading this throws if Anvil was not started. */
  readonly anvil: AnvilServer;
  /**
   * Gracefully stops Anvil, then PostgreSQL, then etcd. Idempotent. After a failure it stops the
   * rest, and then rejects with that failure.
   */
  stop(options?: AbortOptions): Promise<void>;
}

/**
 * Starts real etcd, PostgreSQL and Anvil side by side.
 * @throws DevkitError when one can't be found or started; the others are then stopped again.
 */
export async function startLocalServers(
  parameters: StartLocalServersParameters,
): Promise<LocalServers> {
  const { directory, etcdMembers, chainFile, onStarted } = parameters;
  const told = async <T>(what: string, starting: Promise<T>): Promise<T> => {
    const server = await starting;
    onStarted?.(`${what} is up`);
    return server;
  };
  const at = (name: string): string => join(directory, name);
  const chain = {
    blockTimeSeconds: parameters.blockTimeSeconds ?? 1,
    logFile: at("anvil.log"),
    stateFile: chainFile,
    port: parameters.anvilPort,
  };
  const database = { dataDir: at("postgres"), resumeOnPort: parameters.postgresPort };
  const started: { etcd?: EtcdCluster; postgres?: PostgresServer; anvil?: AnvilServer } = {};
  const starts: ((signal: AbortSignal) => Promise<Server>)[] = [];
  if (parameters.withAnvil !== false)
    starts.push(
      async (signal) => (started.anvil = await told("Anvil", startAnvil({ ...chain, signal }))),
    );
  if (etcdMembers !== 0) {
    const members = { dataDir: at("etcd"), members: etcdMembers };
    starts.push(
      async (signal) =>
        (started.postgres = await told("PostgreSQL", startPostgres({ ...database, signal }))),
      async (signal) => (started.etcd = await told("etcd", startEtcd({ ...members, signal }))),
    );
  }
  await mkdir(directory, { recursive: true });
  const all = await startTogether<Server[]>(starts, parameters);
  return serversOf(started, (options) => stopEach(all, options));
}

type Server = Pick<LocalServers, "stop">;

function serversOf(
  { etcd, postgres, anvil }: Partial<Pick<LocalServers, "etcd" | "postgres" | "anvil">>,
  stop: LocalServers["stop"],
): LocalServers {
  return {
    order: etcd === undefined ? "trustees" : "etcd",
    get etcd() {
      return etcd ?? lacking("etcd");
    },
    get postgres() {
      return postgres ?? lacking("PostgreSQL");
    },
    get anvil() {
      return anvil ?? lacking("Anvil", "each cluster names its own chain");
    },
    stop,
  };
}

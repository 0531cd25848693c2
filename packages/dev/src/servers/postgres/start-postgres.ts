import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { DevkitError, hasCode } from "../errors.ts";
import { freePort, onFreePorts } from "../free-port.ts";
import { locatePostgres, locatePsql, postgresEnvironment, postgresVersion } from "../locate.ts";
import { type Server, startServer } from "../server.ts";
import type { Cancellable } from "../wait-until.ts";
import { createDatabase, databaseDir, LOGIN, usableBinDir } from "./postgres-home.ts";
import { unprivilegedUser } from "./unprivileged-user.ts";

const START_ATTEMPTS_MAX = 100;
const RETRY_PAUSE_MS = 50;

type StartPostgresParameters = {
  /**
   * The directory for the database and its log. A database that already exists there is restarted.
   */
  readonly dataDir: string;
  /**
   * Resumes an existing database on this port. The start fails instead of creating a new database.
   */
  readonly resumeOnPort?: number | undefined;
  /** Aborts the start-up. It has no effect once the server is running. */
  readonly signal?: AbortSignal | undefined;
};

/** `stop` rolls open transactions back. `pause` stops the postmaster only: new connections hang, open ones go on. */
export type PostgresServer = Server & {
  /** The connection URL for the database `postgres`, including user and password. */
  readonly url: string;
  readonly port: number;

  /** The server's version, such as "18.4". */
  readonly version: string;
  /** The path of the `psql` client, or null if none was found. */
  readonly psql: string | null;

  /**
   * The directory of the database files. It is outside `dataDir` if PostgreSQL's user can't enter
   * the parent of `dataDir`.
   */
  readonly databaseDir: string;
};

/**
 * Starts a real PostgreSQL on 127.0.0.1 and waits until it accepts connections.
 *
 * Durability is real (fsync on). Started by root, it runs as an unprivileged user.
 *
 * @throws DevkitError
 */
export async function startPostgres(parameters: StartPostgresParameters): Promise<PostgresServer> {
  const { signal, resumeOnPort } = parameters;
  const dataDir = resolve(parameters.dataDir);
  const user = await unprivilegedUser();
  const binDir = await usableBinDir(await locatePostgres(), user);
  const files = await databaseDir(dataDir, user);
  if (resumeOnPort !== undefined && !existsSync(files))
    throw new DevkitError("DATA_DIR_MISMATCH", `PostgreSQL can't be resumed: ${files} is missing`);
  await createDatabase(files, { binDir, user, signal });

  const env = await postgresEnvironment(binDir);
  const pidFile = join(files, "postmaster.pid");
  const isReady = async (_signal: AbortSignal, pid: number): Promise<boolean> =>
    isPostmasterReady(await readFile(pidFile, "utf8").catch(() => ""), pid);
  const start = async (): Promise<PostgresServer> => {
    const port = resumeOnPort ?? (await freePort({ signal }));
    const program = {
      name: "postgres",
      command: join(binDir, "postgres"),
      args: ["-D", files, ...serverSettings(port).flatMap((setting) => ["-c", setting])],
      logFile: join(dataDir, "postgres.log"),
      // A working directory the unprivileged user can enter.
      cwd: "/",
      env,
      user,
      // SIGINT requests a fast shutdown. SIGTERM would wait for every client to disconnect.
      stopSignal: "SIGINT",
    } as const;
    const server = await afterPredecessor(() => startServer(program, isReady, { signal }));
    const restart = server.restart.bind(server);
    return Object.assign(server, {
      url: `postgres://${LOGIN.user}:${LOGIN.password}@127.0.0.1:${port}/postgres`,
      port,
      version: await postgresVersion(binDir),
      psql: await locatePsql(),
      databaseDir: files,
      restart: (options?: Cancellable) => afterPredecessor(() => restart(options)),
    });
  };
  return await onFreePorts(start, { isFixed: resumeOnPort !== undefined });
}

/**
 * Retries the start while a killed server's sessions still hold its shared memory. They notice
 * their postmaster's death only after a moment.
 */
async function afterPredecessor<T>(start: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++)
    try {
      return await start();
    } catch (error) {
      if (!hasCode(error, "DATA_IN_USE") || attempt === START_ATTEMPTS_MAX) throw error;
      await sleep(RETRY_PAUSE_MS);
    }
}

function serverSettings(port: number): readonly string[] {
  return [
    "listen_addresses=127.0.0.1",
    `port=${port}`,
    // TCP only: a socket path under a deep directory exceeds the kernel's 107 bytes.
    "unix_socket_directories=",
    "fsync=on",
    "synchronous_commit=on",
    "full_page_writes=on",
    "shared_buffers=32MB",
    "max_connections=200",
    // Use GMT, because "UTC" needs the tzdata files, which Ubuntu's images lack.
    "timezone=GMT",
    "log_timezone=GMT",
    "lc_messages=C",
    "logging_collector=off",
    "log_destination=stderr",
  ];
}

/**
 * Whether `postmaster.pid` shows that the process `pid` accepts connections, even if read-only.
 * Line 1 of the file is the pid, and line 8 the state.
 */
export function isPostmasterReady(postmasterPid: string, pid: number): boolean {
  const lines = postmasterPid.split("\n");
  return lines[0] === String(pid) && ["ready", "standby"].includes(lines[7]?.trim() ?? "");
}

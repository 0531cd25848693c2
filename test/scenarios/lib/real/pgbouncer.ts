import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { freePort, type PostgresServer, spawnLogged, waitReady } from "@quorate/dev/servers";
import type { ScenarioContext } from "../scenario.ts";
import { sql } from "./postgres-pair.ts";
import { type DebianProgram, unpackFromDebian } from "./programs.ts";

const PGBOUNCER: DebianProgram = {
  name: "pgbouncer",
  packages: ["pgbouncer"],
  file: "usr/sbin/pgbouncer",
};
const START_MS = 60_000;

export interface Pooler {
  /** With the server's user and password. */
  readonly url: string;
  readonly port: number;
  stop(): Promise<void>;
}

/** Starts PgBouncer in front of one server. @throws NotRunError if it can't be fetched */
export async function startPgBouncer(
  context: ScenarioContext,
  server: PostgresServer,
  mode: "session" | "transaction",
): Promise<Pooler> {
  const { root, env } = await unpackFromDebian(context, PGBOUNCER);
  const port = await freePort();
  const name = `pgbouncer-${port}`;
  const url = new URL(server.url);
  url.port = String(port);
  // PgBouncer refuses to run as root. This folder is one that its other user can enter.
  const home = dirname(server.databaseDir);
  const usersFile = join(home, `${name}.users`);
  const configFile = join(home, `${name}.ini`);
  const config = [
    "[databases]",
    `postgres = host=127.0.0.1 port=${server.port}`,
    "[pgbouncer]",
    "listen_addr = 127.0.0.1",
    `listen_port = ${port}`,
    "unix_socket_dir =",
    "auth_type = scram-sha-256",
    `auth_file = ${usersFile}`,
    `pool_mode = ${mode}`,
    ...(process.getuid?.() === 0 ? ["user = nobody"] : []),
  ];
  await writeFile(usersFile, `"${url.username}" "${url.password}"\n`);
  await writeFile(configFile, `${config.join("\n")}\n`);
  const running = await spawnLogged({
    name,
    command: join(root, PGBOUNCER.file),
    args: [configFile],
    env,
    logFile: join(context.directory, `${name}.log`),
  });
  const pooler = { url: url.href, port, stop: () => running.kill() };
  context.atEnd(pooler.stop);
  const answers = (): Promise<boolean> => sql(pooler, "SELECT 1").then(Boolean, () => false);
  await waitReady(running, answers, { name, timeoutMs: START_MS, pollMs: 200 });
  return pooler;
}

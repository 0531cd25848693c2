import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type PostgresServer, startPostgres, waitUntil } from "@quorate/dev/servers";
import { Client } from "pg";
import {
  locatePostgres,
  postgresEnvironment,
} from "../../../../packages/dev/src/servers/locate.ts";
import {
  databaseDir,
  usableBinDir,
} from "../../../../packages/dev/src/servers/postgres/postgres-home.ts";
import { unprivilegedUser } from "../../../../packages/dev/src/servers/postgres/unprivileged-user.ts";
import { runProgram } from "../../../../packages/dev/src/servers/run-program.ts";
import type { ScenarioContext } from "../scenario.ts";

const REPLICATION_MS = 60_000;

/** Runs one statement on a new connection. @returns the first column of each row, as text */
export async function sql({ url }: { readonly url: string }, text: string): Promise<string[]> {
  const client = new Client({ connectionString: url });
  await client.connect();
  const { rows } = await client.query({ text, rowMode: "array" }).finally(() => client.end());
  return rows.map(([first]) => String(first));
}

/** A PostgreSQL primary with an asynchronous standby. The two keep these names after a promotion. */
export class PostgresPair {
  readonly primary: PostgresServer;
  readonly standby: PostgresServer;
  readonly #signal: AbortSignal;
  #isPromoted = false;

  constructor(primary: PostgresServer, standby: PostgresServer, signal: AbortSignal) {
    this.primary = primary;
    this.standby = standby;
    this.#signal = signal;
  }

  static async start({ directory, signal, atEnd }: ScenarioContext): Promise<PostgresPair> {
    const start = async (dataDir: string): Promise<PostgresServer> => {
      const server = await startPostgres({ dataDir, signal });
      atEnd(async () => {
        await server.stop();
        // Under root, the database's files are outside the scenario's folder.
        const home = dirname(server.databaseDir);
        if (home !== dataDir) await rm(home, { recursive: true });
      });
      return server;
    };
    const primary = await start(join(directory, "postgres-primary"));
    const standbyDir = join(directory, "postgres-standby");
    await copyAsStandby(primary, standbyDir, signal);
    return new PostgresPair(primary, await start(standbyDir), signal);
  }

  /** The server that is meant to take writes. */
  get current(): PostgresServer {
    return this.#isPromoted ? this.standby : this.primary;
  }

  /** Waits until the standby has replayed all that the primary has written so far. */
  async catchUp(): Promise<void> {
    const [position] = await sql(this.primary, "SELECT pg_current_wal_flush_lsn()");
    const query = `SELECT pg_last_wal_replay_lsn() >= '${position}'`;
    await this.#until("the standby to catch up", query);
  }

  /** From now on, the standby misses the primary's commits. */
  async cutReplication(): Promise<void> {
    await sql(this.standby, "ALTER SYSTEM SET primary_conninfo = ''");
    await sql(this.standby, "SELECT pg_reload_conf()");
    await this.#until("replication to stop", "SELECT NOT EXISTS (TABLE pg_stat_wal_receiver)");
  }

  async promote(): Promise<void> {
    const [isDone] = await sql(this.standby, "SELECT pg_promote()");
    if (isDone !== "true") throw new Error("the standby was not promoted");
    this.#isPromoted = true;
  }

  #until(what: string, query: string): Promise<void> {
    const holds = async (): Promise<boolean> => (await sql(this.standby, query))[0] === "true";
    return waitUntil(holds, { what, timeoutMs: REPLICATION_MS, pollMs: 200, signal: this.#signal });
  }
}

async function copyAsStandby(
  primary: PostgresServer,
  dataDir: string,
  signal: AbortSignal,
): Promise<void> {
  const user = await unprivilegedUser();
  const binDir = await usableBinDir(await locatePostgres(), user);
  const args = [
    `--dbname=${primary.url}`,
    `--pgdata=${await databaseDir(dataDir, user)}`,
    "--write-recovery-conf",
    "--checkpoint=fast",
    "--no-sync",
  ];
  const env = await postgresEnvironment(binDir);
  await runProgram(join(binDir, "pg_basebackup"), args, { user, cwd: "/", env, signal });
}

import { spawn } from "node:child_process";
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { type ConnectionOptions, getCACertificates } from "node:tls";

import type { AbortOptions } from "@quorate/ports";
import type { TaskParameters } from "../connect/one-connection.ts";
import { connectionPlan } from "../connect/server.ts";
import type { Session } from "../session.ts";
import { refused } from "../store-error.ts";

export interface ProgramParameters extends TaskParameters {
  /** The environment for pg_dump, pg_restore and psql, which are looked up on its PATH. */
  readonly env: NodeJS.ProcessEnv;
}

type Program = "pg_dump" | "pg_restore" | "psql";

interface RunOptions extends AbortOptions {
  readonly env: NodeJS.ProcessEnv;
  readonly input?: AsyncIterable<string | Uint8Array>;
}

const STDERR_CHARS_MAX = 2_000;

/**
 * Runs a program and yields its output. The iteration throws if the program or its input fails.
 * Ending the iteration early kills the program.
 * @throws StoreError REFUSED, or the input's error
 */
export async function* outputOf(
  program: Program,
  args: readonly string[],
  { env, input, signal }: RunOptions,
): AsyncGenerator<Buffer> {
  signal?.throwIfAborted();
  const child = spawn(program, args, { env, signal });
  let stderr = "";
  child.stderr.on("data", (chunk: Buffer) => {
    stderr = `${stderr}${chunk.toString()}`.slice(-STDERR_CHARS_MAX);
  });
  child.on("error", ({ message }) => {
    stderr += message;
  });
  const closed = new Promise<number | null>((resolve) => child.on("close", resolve));
  const fed = pipeline(Readable.from(input ?? []), child.stdin);
  // Ignore a stdin error for now. A failing program also breaks the pipe, and its stderr is more
  // informative.
  fed.catch(() => undefined);
  try {
    yield* child.stdout;
    const code = await closed;
    signal?.throwIfAborted();
    if (code !== 0) throw refused(`${program} failed: ${stderr.trim() || "it was killed"}`);
    if (input !== undefined) await fed;
  } finally {
    child.kill();
  }
}

/**
 * Returns the major version of a PostgreSQL client program.
 * @throws StoreError REFUSED, with advice, if the program is missing or older than `majorMin`
 */
export async function requireProgram(
  program: Program,
  majorMin: number,
  { env, signal }: RunOptions,
): Promise<number> {
  const said = await text(outputOf(program, ["--version"], { env, signal })).catch(() => "");
  signal?.throwIfAborted();
  const major = Number(/\(PostgreSQL\) (\d+)/.exec(said)?.[1] ?? 0);
  if (major >= majorMin) return major;
  const problem = major === 0 ? "is missing or does not run" : `${major} is too old`;
  throw refused(
    `${program} ${problem}: install PostgreSQL's client programs of version ${majorMin} or later (Debian: postgresql-client-${majorMin}), and put them on PATH or name their directory in QUORATE_PG_BIN`,
  );
}

/**
 * Runs `task` with environment variables that make libpq reach the same server as this connection,
 * as the same user, with the same TLS checks. Command-line arguments would expose the password to
 * every local user.
 */
export async function withLibpqEnvironment<T>(
  { client }: Session,
  parameters: ProgramParameters,
  task: (env: NodeJS.ProcessEnv) => Promise<T>,
): Promise<T> {
  const { config } = connectionPlan(parameters);
  // If the configuration does not set TLS, use what pg derived from PGSSLMODE.
  const ssl: boolean | ConnectionOptions = config.ssl ?? client.ssl;
  const tls = typeof ssl === "boolean" ? {} : ssl;
  const mode = ssl === false ? "disable" : sslModeOf(tls);
  const authorities = tls.ca ?? getCACertificates().join("\n");
  // libpq takes certificates only as files, so write them to a temporary directory that only this
  // user can access.
  await using directory = await mkdtempDisposable(join(tmpdir(), "quorate-libpq-"));
  // Return the path even without content, because setting it keeps libpq from falling back to
  // ~/.postgresql.
  const file = async (name: string, content: unknown): Promise<string> => {
    if (typeof content === "string" || content instanceof Uint8Array)
      await writeFile(join(directory.path, name), content, { mode: 0o600 });
    return join(directory.path, name);
  };
  const inherited = Object.entries(parameters.env).filter(([name]) => !name.startsWith("PG"));
  return await task({
    ...Object.fromEntries(inherited),
    PGHOST: client.host,
    PGPORT: String(client.port),
    PGDATABASE: client.database,
    PGUSER: client.user,
    PGPASSWORD: client.password ?? undefined,
    PGOPTIONS: config.options,
    PGAPPNAME: config.application_name ?? "quorate-backup",
    PGCONNECT_TIMEOUT: "10",
    // Force UTF-8. A role could set an encoding in which a quote byte hides inside a multibyte
    // character.
    PGCLIENTENCODING: "UTF8",
    PGGSSENCMODE: "disable",
    PGSSLMODE: mode,
    PGSSLNEGOTIATION: config.sslnegotiation,
    PGSSLROOTCERT: await file("root.crt", mode.startsWith("verify") ? authorities : null),
    PGSSLCERT: await file("client.crt", tls.cert),
    PGSSLKEY: await file("client.key", tls.key),
  });
}

function sslModeOf({ rejectUnauthorized, checkServerIdentity }: ConnectionOptions): string {
  if (rejectUnauthorized === false) return "require";
  return checkServerIdentity === undefined ? "verify-full" : "verify-ca";
}

import { spawn } from "node:child_process";
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { type ConnectionOptions, getCACertificates } from "node:tls";

import { assert } from "@quorate/core";
import type { AbortOptions } from "@quorate/core/ports";
import { isDirect } from "../connect/check-server.ts";
import { GuardedClient } from "../connect/guarded-client.ts";
import type { TaskParameters } from "../connect/one-connection.ts";
import { connectionPlan } from "../connect/server.ts";
import { SERVER_KEEPALIVES } from "../connect/session-settings.ts";
import type { Session } from "../session.ts";
import { refused } from "../store-error.ts";
import { startLoginRelay } from "./login-relay.ts";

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
const CONNECT_TIMEOUT_SECONDS = 10;
/** A Unix socket's path has at most 103 bytes, and the relay's directory and name need 36. */
const SOCKET_PARENT_BYTES_MAX = 67;

/** An argument that makes a program notice a dead server. libpq has no variables for these. */
export const KEEPALIVE_ARGUMENT =
  "--dbname=keepalives_idle=30 keepalives_interval=10 keepalives_count=3";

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
 * as the same user, with the same security checks. Command-line arguments would expose the password
 * to every local user.
 */
export async function withLibpqEnvironment<T>(
  { client }: Session,
  parameters: ProgramParameters,
  task: (env: NodeJS.ProcessEnv) => Promise<T>,
): Promise<T> {
  assert(client instanceof GuardedClient, "a session's client comes from createPool");
  const { config, protections } = connectionPlan(parameters, client.place);
  const usesRelay = protections.areGiven || protections.prefersTls;
  const isTmpdirTooLong = usesRelay && Buffer.byteLength(tmpdir()) > SOCKET_PARENT_BYTES_MAX;
  const parent = isTmpdirTooLong ? "/tmp" : tmpdir();
  // Only this user can access the directory. libpq takes certificates only as files.
  await using directory = await mkdtempDisposable(join(parent, "quorate-libpq-"));
  // The server must release a dead program's locks. A pooler would refuse these start-up options.
  const keepalives = Object.entries((await isDirect(client)) ? SERVER_KEEPALIVES : {});
  const options = [config.options ?? "", ...keepalives.map(([name, to]) => `-c ${name}=${to}`)]
    .join(" ")
    .trim();
  const applicationName = config.application_name ?? "quorate-backup";
  const inherited = Object.entries(parameters.env).filter(([name]) => !name.startsWith("PG"));
  const common = {
    ...Object.fromEntries(inherited),
    PGPORT: String(client.port),
    PGDATABASE: client.database,
    PGUSER: client.user,
    PGCONNECT_TIMEOUT: String(CONNECT_TIMEOUT_SECONDS),
    // Force UTF-8. A role could set an encoding in which a quote byte hides inside a multibyte
    // character.
    PGCLIENTENCODING: "UTF8",
    PGGSSENCMODE: "disable",
  };
  if (usesRelay) {
    const login = {
      ...config,
      ...client.place,
      options,
      application_name: applicationName,
      connectionTimeoutMillis: CONNECT_TIMEOUT_SECONDS * 1_000,
    };
    const socket = join(directory.path, `.s.PGSQL.${client.port}`);
    await using _relay = await startLoginRelay(socket, () => new GuardedClient(parameters, login));
    return await task({ ...common, PGHOST: directory.path });
  }
  const tls = typeof config.ssl === "object" ? config.ssl : {};
  const mode = config.ssl === false ? "disable" : sslModeOf(tls);
  const authorities = tls.ca ?? getCACertificates().join("\n");
  // Return the path even without content, because setting it keeps libpq from falling back to
  // ~/.postgresql.
  const file = async (name: string, content: unknown): Promise<string> => {
    if (typeof content === "string" || content instanceof Uint8Array)
      await writeFile(join(directory.path, name), content, { mode: 0o600 });
    return join(directory.path, name);
  };
  return await task({
    ...common,
    PGHOST: client.host,
    PGPASSWORD: client.password ?? undefined,
    PGOPTIONS: options || undefined,
    PGAPPNAME: applicationName,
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

import { createHash, randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { chmod, chown, mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { CACHE_DIR } from "../fetch/cache.ts";
import { PORTABLE_POSTGRES, postgresEnvironment, postgresVersion } from "../locate.ts";
import { runProgram } from "../run-program.ts";
import type { Cancellable } from "../wait-until.ts";
import { canEnter, type UserIdentity } from "./unprivileged-user.ts";

/**
 * A fixed password is acceptable here, because this server is only for local development and
 * listens on 127.0.0.1.
 */
export const LOGIN = { user: "quorate", password: "quorate-local" };

const MOVED_PREFIX = "quorate-pg-";
const ORIGIN_FILE = "origin";

type User = UserIdentity | null;
type Installed = Cancellable & { readonly binDir: string; readonly user: User };

/**
 * Returns a bin directory that `user` can execute from. If the cached installation is out of its
 * reach, as in a checkout under /root, it is copied to the temporary directory, once per version.
 */
export async function usableBinDir(binDir: string, user: User): Promise<string> {
  if (user === null || !binDir.startsWith(PORTABLE_POSTGRES) || (await canEnter(binDir, user)))
    return binDir;
  const version = await postgresVersion(binDir);
  const copy = join(tmpdir(), `quorate-postgres-${version}-${process.arch}-u${user.uid}`);
  await buildOnce(copy, user, async (unfinished) => {
    await runProgram("cp", ["-RP", `${PORTABLE_POSTGRES}/.`, unfinished]);
    await runProgram("chmod", ["-R", "u+rwX,go=rX", unfinished]);
  });
  return join(copy, relative(PORTABLE_POSTGRES, binDir));
}

/**
 * The directory for the database files: inside `dataDir`, or in the temporary directory if
 * PostgreSQL's user can't enter the parent of `dataDir`. The same `dataDir` always gives the same
 * answer.
 */
export async function databaseDir(dataDir: string, user: User): Promise<string> {
  await mkdir(dataDir, { recursive: true });
  if (user === null) return join(dataDir, "pgdata");
  if (await canEnter(dirname(dataDir), user)) {
    await chown(dataDir, user.uid, user.gid);
    await chmod(dataDir, 0o711);
    return join(dataDir, "pgdata");
  }
  await removeOrphans();
  const id = createHash("sha256").update(dataDir).digest("hex").slice(0, 16);
  const moved = join(tmpdir(), `${MOVED_PREFIX}${id}`);
  await mkdir(moved, { recursive: true, mode: 0o755 });
  await writeFile(join(moved, ORIGIN_FILE), dataDir);
  await chown(moved, user.uid, user.gid);
  return join(moved, "pgdata");
}

/** Removes databases in the temporary directory whose original `dataDir` has been deleted. */
async function removeOrphans(): Promise<void> {
  for (const name of await readdir(tmpdir())) {
    if (!name.startsWith(MOVED_PREFIX)) continue;
    const moved = join(tmpdir(), name);
    const origin = await readFile(join(moved, ORIGIN_FILE), "utf8").catch(() => "");
    // The origin file is empty while another process is writing it.
    if (origin === "" || existsSync(origin)) continue;
    await rm(moved, { recursive: true, force: true });
  }
}

/**
 * Fills `target` with a fresh database cluster, unless it already holds one. It copies a cached
 * template, because `initdb` takes seconds and a copy only a fraction of one.
 */
export async function createDatabase(target: string, installed: Installed): Promise<void> {
  if (existsSync(join(target, "PG_VERSION"))) return;
  const { binDir, user, signal } = installed;
  const uid = user?.uid ?? process.getuid?.() ?? 0;
  const name = `postgres-template-${await postgresVersion(binDir)}-u${uid}`;
  await mkdir(CACHE_DIR, { recursive: true });
  const inCache = user === null || (await canEnter(CACHE_DIR, user));
  const template = inCache ? join(CACHE_DIR, name) : join(tmpdir(), `quorate-${name}`);
  await buildOnce(template, user, (unfinished) => initdb(unfinished, installed));
  // Copy as the server's user, because PostgreSQL requires owning its files.
  const unfinished = `${target}.new-${randomBytes(4).toString("hex")}`;
  await runProgram("cp", ["-Rp", template, unfinished], { user, cwd: "/", signal });
  await rename(unfinished, target);
}

async function initdb(target: string, { binDir, user, signal }: Installed): Promise<void> {
  const passwordFile = `${target}.password`;
  await writeFile(passwordFile, `${LOGIN.password}\n`, { mode: 0o600 });
  if (user !== null) await chown(passwordFile, user.uid, user.gid);
  try {
    const args = [
      ["--pgdata", target],
      ["--username", LOGIN.user],
      ["--pwfile", passwordFile],
      ["--auth", "scram-sha-256"],
      ["--encoding", "UTF8"],
      ["--no-locale"],
      // The template needs no fsync, since it can be rebuilt. Databases copied from it run with
      // fsync on.
      ["--no-sync"],
    ].flat();
    const env = await postgresEnvironment(binDir);
    await runProgram(join(binDir, "initdb"), args, { user, cwd: "/", env, signal });
  } finally {
    await rm(passwordFile, { force: true });
  }
}

/**
 * Builds a directory under a temporary name, and renames it into place. If two processes race, the
 * first rename wins.
 */
async function buildOnce(target: string, user: User, build: (unfinished: string) => Promise<void>) {
  if (existsSync(target)) return;
  const unfinished = `${target}.new-${randomBytes(4).toString("hex")}`;
  try {
    await mkdir(unfinished, { mode: 0o700 });
    if (user !== null) await chown(unfinished, user.uid, user.gid);
    await build(unfinished);
    await rename(unfinished, target);
  } catch (error) {
    await rm(unfinished, { recursive: true, force: true });
    if (!existsSync(target)) throw error;
  }
}

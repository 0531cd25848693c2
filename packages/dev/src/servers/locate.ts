import { constants } from "node:fs";
import { access, readdir } from "node:fs/promises";
import { delimiter, dirname, join } from "node:path";
import { DevkitError } from "./errors.ts";
import { CACHE_DIR } from "./fetch/cache.ts";
import { cachedBinary } from "./fetch/npm.ts";
import { ANVIL } from "./fetch/pinned.ts";
import { environmentWithout, runProgram } from "./run-program.ts";

/** Debian's packages of PostgreSQL, as `ensureServers` unpacks them. */
export const PORTABLE_POSTGRES = join(CACHE_DIR, "postgres");
// The oldest supported etcd is 3.4. Version 3.3 serves its JSON gateway under another path, and
// lacks nested transactions.
const ETCD_MINOR_MIN = 4;

const isExecutable = (file: string): Promise<boolean> =>
  access(file, constants.X_OK).then(
    () => true,
    () => false,
  );

const onPath = (name: string, env = process.env): string[] =>
  (env["PATH"] ?? "")
    .split(delimiter)
    .flatMap((folder) => (folder === "" ? [] : join(folder, name)));

async function firstExecutable(files: readonly string[]): Promise<string | null> {
  for (const file of files) if (await isExecutable(file)) return file;
  return null;
}

/** Reads "3.4.23" out of what a program prints for `--version`. */
export async function versionOf(program: string, env = process.env): Promise<string> {
  return /\d+(\.\d+)+\S*/.exec(await runProgram(program, ["--version"], { env }))?.[0] ?? "unknown";
}

export function isEtcdSupported(version: string): boolean {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return major > 3 || (major === 3 && minor >= ETCD_MINOR_MIN);
}

/**
 * Finds etcd: `QUORATE_ETCD`, or else PATH, then the project's cache. `etcdctl` is null when the machine has none.
 * @throws DevkitError `ETCD_NOT_FOUND`, whose message says how to install it.
 */
export async function locateEtcd({ env = process.env, cacheDir = CACHE_DIR } = {}) {
  const override = env["QUORATE_ETCD"];
  const cached = join(cacheDir, "etcd/usr/bin/etcd");
  const refused = override ? [`QUORATE_ETCD is ${override}`] : [];
  for (const etcd of override ? [override] : [...onPath("etcd", env), cached]) {
    if (!(await isExecutable(etcd))) continue;
    const version = await versionOf(etcd);
    const clients = [join(dirname(etcd), "etcdctl"), ...onPath("etcdctl", env)];
    if (isEtcdSupported(version)) return { etcd, version, etcdctl: await firstExecutable(clients) };
    refused.push(`${etcd} is version ${version}, at least 3.${ETCD_MINOR_MIN} is needed`);
  }
  const lines = [
    "etcd was not found on this machine.",
    ...refused.map((reason) => `  (${reason})`),
    "Install it with one of:",
    "  npm run setup                                  in a checkout, on Debian or Ubuntu",
    "  sudo apt-get install -y etcd-server etcd-client",
    "  brew install etcd                              macOS",
    "or set QUORATE_ETCD to the path of an etcd binary.",
  ];
  throw new DevkitError("ETCD_NOT_FOUND", lines.join("\n"));
}

/**
 * Finds Anvil: `QUORATE_ANVIL`, or else the cache, then PATH. It skips npm's launcher script,
 * because signals must reach the server itself.
 * @throws DevkitError `ANVIL_NOT_FOUND`.
 */
export async function locateAnvil(): Promise<string> {
  const override = process.env["QUORATE_ANVIL"];
  const binaries = onPath("anvil").filter((file) => !file.includes("/node_modules/.bin/"));
  const found = await firstExecutable(override ? [override] : [cachedBinary(ANVIL), ...binaries]);
  if (found !== null) return found;
  throw new DevkitError(
    "ANVIL_NOT_FOUND",
    override
      ? `QUORATE_ANVIL is not executable: ${override}`
      : `Anvil was not found for ${process.platform} ${process.arch}. Fetch it with npm run setup, or set QUORATE_ANVIL to the path of an anvil binary.`,
  );
}

/**
 * Finds PostgreSQL's bin directory: `QUORATE_PG_BIN`, or else PATH, the newest of the system's packages, then the project's cache.
 * @throws DevkitError `POSTGRES_NOT_FOUND`.
 */
export async function locatePostgres(): Promise<string> {
  const override = process.env["QUORATE_PG_BIN"];
  for (const binDir of override ? [override] : await postgresBinDirs())
    if (
      (await isExecutable(join(binDir, "postgres"))) &&
      (await isExecutable(join(binDir, "initdb")))
    )
      return binDir;
  throw new DevkitError(
    "POSTGRES_NOT_FOUND",
    override
      ? `QUORATE_PG_BIN has no postgres: ${override}`
      : "PostgreSQL was not found on this machine. Install it with npm run setup (Debian, Ubuntu: no root needed), sudo apt-get install -y postgresql or brew install postgresql@18 (macOS), or set QUORATE_PG_BIN to its bin directory.",
  );
}

/**
 * The folders to search for PostgreSQL's programs: PATH, then Debian's package folders under each
 * root, newest version first.
 */
async function postgresBinDirs(roots = ["/", PORTABLE_POSTGRES]): Promise<string[]> {
  const found = onPath("");
  for (const root of roots) {
    const home = join(root, "usr/lib/postgresql");
    const versions = (await readdir(home).catch(() => [])).toSorted(
      (a, b) => Number(b) - Number(a),
    );
    found.push(...versions.map((version) => join(home, version, "bin")));
  }
  return found;
}

/**
 * The psql on PATH or of a system installation, or null. The cached psql is skipped, because it
 * needs `LD_LIBRARY_PATH` to run.
 */
export const locatePsql = async (): Promise<string | null> =>
  firstExecutable((await postgresBinDirs(["/"])).map((binDir) => join(binDir, "psql")));

/**
 * The environment for PostgreSQL's programs: without the user's `PG*` variables, and with the path
 * to any unpacked libraries.
 */
export const postgresEnvironment = async (binDir: string): Promise<NodeJS.ProcessEnv> =>
  environmentWithout("PG", await librariesOf(binDir));

export const postgresVersion = async (binDir: string): Promise<string> =>
  versionOf(join(binDir, "postgres"), await postgresEnvironment(binDir));

/** An environment whose PATH finds pg_dump, pg_restore and psql, when they are where `locatePostgres` searches. */
export async function postgresClientEnvironment(): Promise<NodeJS.ProcessEnv> {
  const { QUORATE_PG_BIN, PATH = "" } = process.env;
  const binDirs = [...(QUORATE_PG_BIN ? [QUORATE_PG_BIN] : []), ...(await postgresBinDirs())];
  const pgDump = await firstExecutable(binDirs.map((binDir) => join(binDir, "pg_dump")));
  if (pgDump === null) return process.env;
  const binDir = dirname(pgDump);
  return { ...process.env, ...(await librariesOf(binDir)), PATH: `${binDir}${delimiter}${PATH}` };
}

async function librariesOf(binDir: string): Promise<NodeJS.ProcessEnv> {
  const home = join(binDir, "..", "..", "..");
  const isUnpacked = home !== "/usr/lib" && home.endsWith(join("usr", "lib"));
  if (!isUnpacked) return {};
  const libraries: string[] = [];
  // Debian 12 puts some libraries, such as psql's readline, in /lib instead of /usr/lib.
  for (const parent of [home, join(home, "..", "..", "lib")])
    for (const name of await readdir(parent).catch(() => []))
      if (name.includes("-linux-")) libraries.push(join(parent, name));
  return { LD_LIBRARY_PATH: libraries.join(delimiter) };
}

/** The versions of the servers that would be started here, as their binaries report them. */
export const serverVersions = async () => ({
  etcd: (await locateEtcd()).version,
  postgres: await postgresVersion(await locatePostgres()),
  anvil: await versionOf(await locateAnvil()),
});

import { readdir } from "node:fs/promises";
import { delimiter, dirname, join } from "node:path";

import { DevkitError } from "../errors.ts";
import { CACHE_DIR } from "../repo-paths.ts";
import { environmentWithout, findOnPath, isExecutable } from "../run-program.ts";

/** The directories of one PostgreSQL installation. */
export type PostgresBinaries = {
  /** Holds `postgres` and `initdb`. */
  readonly binDir: string;
  /** What must be copied together to move it; null for a system installation, which stays in place. */
  readonly portableRoot: string | null;
};

/** Where Debian's packages keep it, below / or below the folder they were unpacked into. */
const DEBIAN_HOME = join("usr", "lib", "postgresql");

/**
 * Finds PostgreSQL: `QUORATE_PG_BIN` (a bin directory), PATH, the newest of the system's
 * packages, then the project's own cache.
 *
 * @throws DevkitError `POSTGRES_NOT_FOUND`.
 */
export async function locatePostgres({
  env = process.env,
}: {
  env?: NodeJS.ProcessEnv;
} = {}): Promise<PostgresBinaries> {
  const override = env["QUORATE_PG_BIN"];
  if (override !== undefined && override !== "") {
    if (await hasServer(override)) return { binDir: override, portableRoot: null };
    throw new DevkitError("POSTGRES_NOT_FOUND", `QUORATE_PG_BIN has no postgres: ${override}`);
  }
  const onPath = await findOnPath("postgres", env["PATH"]);
  for (const binDir of [...(onPath === null ? [] : [dirname(onPath)]), ...(await binDirs("/"))]) {
    if (await hasServer(binDir)) return { binDir, portableRoot: null };
  }
  const portableRoot = join(CACHE_DIR, "postgres");
  for (const binDir of await binDirs(portableRoot)) {
    if (await hasServer(binDir)) return { binDir, portableRoot };
  }
  throw new DevkitError(
    "POSTGRES_NOT_FOUND",
    "PostgreSQL was not found on this machine. Install it with npm run setup (Debian, Ubuntu: no root " +
      "needed), sudo apt-get install -y postgresql or brew install postgresql@18 (macOS), " +
      "or set QUORATE_PG_BIN to its bin directory.",
  );
}

/**
 * What PostgreSQL's programs run with: no settings of somebody else's server, and the libraries
 * that were unpacked beside them.
 */
export async function postgresEnvironment(binDir: string): Promise<NodeJS.ProcessEnv> {
  return environmentWithout("PG", await librariesOf(binDir));
}

/**
 * An environment whose PATH finds pg_dump, pg_restore and psql, when this machine has them. They
 * are searched where `locatePostgres` searches.
 */
export async function postgresClientEnvironment(): Promise<NodeJS.ProcessEnv> {
  const { QUORATE_PG_BIN = "", PATH = "" } = process.env;
  const installed = [...(await binDirs("/")), ...(await binDirs(join(CACHE_DIR, "postgres")))];
  const pgDump = await findOnPath("pg_dump", [QUORATE_PG_BIN, PATH, ...installed].join(delimiter));
  if (pgDump === null) return process.env;
  const binDir = dirname(pgDump);
  return { ...process.env, ...(await librariesOf(binDir)), PATH: `${binDir}${delimiter}${PATH}` };
}

async function librariesOf(binDir: string): Promise<NodeJS.ProcessEnv> {
  const home = join(binDir, "..", "..", "..");
  const isUnpacked = home !== "/usr/lib" && home.endsWith(join("usr", "lib"));
  if (!isUnpacked) return {};
  const libraries: string[] = [];
  // Debian 12 has some of them, such as psql's readline, in /lib.
  for (const parent of [home, join(home, "..", "..", "lib")])
    for (const name of await readdir(parent).catch(() => []))
      if (name.includes("-linux-")) libraries.push(join(parent, name));
  return { LD_LIBRARY_PATH: libraries.join(delimiter) };
}

/** The psql client on PATH or of a system installation, or null. */
export async function locatePsql({
  env = process.env,
}: {
  env?: NodeJS.ProcessEnv;
} = {}): Promise<string | null> {
  const onPath = await findOnPath("psql", env["PATH"]);
  if (onPath !== null) return onPath;
  for (const binDir of await binDirs("/")) {
    if (await isExecutable(join(binDir, "psql"))) return join(binDir, "psql");
  }
  return null;
}

/** Newest first. */
async function binDirs(root: string): Promise<readonly string[]> {
  const home = join(root, DEBIAN_HOME);
  const versions = await readdir(home).catch(() => []);
  return versions
    .toSorted((a, b) => Number(b) - Number(a))
    .map((version) => join(home, version, "bin"));
}

async function hasServer(binDir: string): Promise<boolean> {
  return (
    (await isExecutable(join(binDir, "postgres"))) && (await isExecutable(join(binDir, "initdb")))
  );
}

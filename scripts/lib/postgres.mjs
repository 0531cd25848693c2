import { existsSync, readdirSync } from "node:fs";
import { delimiter, join } from "node:path";

import { fetchFromDebian } from "./debian.mjs";
import { SetupError } from "./log.mjs";
import { CACHE } from "./paths.mjs";

/** Where Debian's packages keep the server, below / or below the folder they were unpacked into. */
const HOME = join("usr", "lib", "postgresql");

/** Whether a PostgreSQL server is here: QUORATE_PG_BIN, PATH, the system's packages, or the project's cache. */
export function postgresIsPresent() {
  const override = process.env.QUORATE_PG_BIN;
  if (override) return hasServer(override);
  const directories = [
    ...(process.env.PATH ?? "").split(delimiter).filter((directory) => directory !== ""),
    ...versionsIn(join("/", HOME)),
    ...versionsIn(join(CACHE, "postgres", HOME)),
  ];
  return directories.some(hasServer);
}

/**
 * Unpacks Debian's PostgreSQL into the project's cache, with what it needs and this system lacks:
 * libraries, and the client programs that backups use.
 */
export async function fetchPostgres() {
  if (process.env.QUORATE_PG_BIN) {
    throw new SetupError(
      `QUORATE_PG_BIN has no postgres and initdb: ${process.env.QUORATE_PG_BIN}`,
    );
  }
  const reason = await fetchFromDebian({
    packages: ["postgresql"],
    name: "postgres",
    check: async (root) =>
      versionsIn(join(root, HOME)).some(hasServer) ? null : "brings no server",
  });
  if (reason === null) return;
  throw new SetupError(
    [
      `PostgreSQL 12 or newer is needed and could not be fetched (${reason}).`,
      "Install it and run this again:",
      "  Debian, Ubuntu:  sudo apt-get update && sudo apt-get install -y postgresql",
      "  macOS:           brew install postgresql@18",
      "  elsewhere:       set QUORATE_PG_BIN to the folder that holds postgres and initdb",
    ].join("\n"),
  );
}

function versionsIn(home) {
  try {
    return readdirSync(home).map((version) => join(home, version, "bin"));
  } catch {
    return [];
  }
}

function hasServer(directory) {
  return ["postgres", "initdb"].every((program) => existsSync(join(directory, program)));
}

import { existsSync, globSync } from "node:fs";
import { access } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { appCommand, cleanEnvironment } from "@quorate/dev/cluster";
import { CACHE_DIR } from "../../../../packages/dev/src/servers/fetch/cache.ts";
import { fetchFromDebian } from "../../../../packages/dev/src/servers/fetch/debian.ts";
import { must } from "../../../deploy/compose/program.ts";
import { NotRunError, type ScenarioContext } from "../scenario.ts";

/** Ends the wait for a command that never finishes. It judges no speed. */
export const COMMAND_MS = 180_000;

/** Runs the command line. @returns its standard output @throws Error unless it exits with 0 */
export function quorate({ signal }: ScenarioContext, ...words: readonly string[]): Promise<string> {
  const options = { env: cleanEnvironment(), signal, timeoutMs: COMMAND_MS };
  return must(process.execPath, [...appCommand("@quorate/cli"), ...words], options);
}

export interface DebianProgram {
  readonly name: string;
  readonly packages: readonly string[];
  /** A file of the packages, relative to `/`. */
  readonly file: string;
}

export interface Unpacked {
  /** Stands for `/` in the packages' paths. */
  readonly root: string;
  /** Finds the programs, and those of their libraries that the system lacks. */
  readonly env: NodeJS.ProcessEnv;
}

/**
 * Unpacks Debian's packages into `.cache`, once. An installation would also enable their services.
 * @throws NotRunError if they can't be fetched
 */
export async function unpackFromDebian(
  { say, signal }: ScenarioContext,
  { name, packages, file }: DebianProgram,
): Promise<Unpacked> {
  const root = join(CACHE_DIR, name);
  const verify = (directory: string): Promise<void> => access(join(directory, file));
  if (!existsSync(join(root, file)))
    await fetchFromDebian(
      { name, packages, directory: root, verify },
      { signal, onProgress: say },
    ).catch((cause: Error) => {
      signal.throwIfAborted();
      const reason = cause.message.trim().split("\n").at(-1);
      throw new NotRunError(`it needs Debian's ${packages.join(", ")}: ${reason}`, { cause });
    });
  const folders = [join(root, "usr/bin"), join(root, "usr/sbin"), process.env["PATH"]];
  const libraries = globSync(join(root, "{usr/,}lib/*-linux-*"));
  return {
    root,
    env: { PATH: folders.join(delimiter), LD_LIBRARY_PATH: libraries.join(delimiter) },
  };
}

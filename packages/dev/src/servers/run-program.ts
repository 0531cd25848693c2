import { execFile } from "node:child_process";
import { basename } from "node:path";
import { promisify } from "node:util";
import { DevkitError } from "./errors.ts";
import type { SpawnLoggedParameters } from "./spawn-logged.ts";
import type { Cancellable } from "./wait-until.ts";

/** Runs a short-lived program to its end, and returns its standard output. @throws DevkitError `COMMAND_FAILED` */
export async function runProgram(
  command: string,
  args: readonly string[],
  { user, ...options }: Cancellable & Pick<SpawnLoggedParameters, "user" | "cwd" | "env"> = {},
): Promise<string> {
  try {
    return (await promisify(execFile)(command, args, { ...options, ...user, encoding: "utf8" }))
      .stdout;
  } catch (cause) {
    options.signal?.throwIfAborted();
    // Node's message has the command line and the program's own error output.
    throw new DevkitError("COMMAND_FAILED", glibcProblem(command, cause) ?? String(cause), {
      cause,
    });
  }
}

/**
 * Explains a failure that an old glibc caused, or returns null. The loader lists each missing
 * version, and the highest is the one required.
 */
function glibcProblem(command: string, failure: unknown): string | null {
  const lacking = [...String(failure).matchAll(/GLIBC_2\.(\d+)\S* not found/g)];
  if (lacking.length === 0) return null;
  const minor = Math.max(...lacking.map((match) => Number(match[1])));
  return `${basename(command)} needs glibc 2.${minor} or later, and this system's is older (see ldd --version). Debian 12 and Ubuntu 22.04 are new enough.`;
}

/**
 * A copy of the environment without the variables that start with `prefix`, which a server would
 * read as settings.
 */
export function environmentWithout(prefix: string, extra: NodeJS.ProcessEnv = {}) {
  const kept = Object.entries(process.env).filter(([name]) => !name.startsWith(prefix));
  return { ...Object.fromEntries(kept), ...extra };
}

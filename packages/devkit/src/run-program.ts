import { execFile } from "node:child_process";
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
    throw new DevkitError("COMMAND_FAILED", String(cause), { cause });
  }
}

/** The environment without the variables a server would read as settings. */
export function environmentWithout(prefix: string, extra: NodeJS.ProcessEnv = {}) {
  const kept = Object.entries(process.env).filter(([name]) => !name.startsWith(prefix));
  return { ...Object.fromEntries(kept), ...extra };
}

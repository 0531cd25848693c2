import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { stopAll } from "@quorate/dev/servers";
import { say } from "../../kit/command-line.ts";

const INTERRUPTED = 130;

/**
 * Gives a run a new folder and a signal for Ctrl-C, and ends every process that it started.
 * @param keptIn where the folder is made and stays; default a temporary place
 * @returns the exit code
 */
export async function inRunDirectory(
  keptIn: string | undefined,
  run: (directory: string, signal: AbortSignal) => Promise<number>,
): Promise<number> {
  const stopped = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"] as const)
    process.once(name, () => {
      say(`${name}: stopping what was started`);
      stopped.abort(new Error(name));
      process.once(name, () => process.exit(INTERRUPTED));
    });
  const kept = keptIn === undefined ? null : resolve(keptIn);
  if (kept !== null) await mkdir(kept, { recursive: true });
  const directory = await mkdtemp(join(kept ?? tmpdir(), "quorate-scenarios-"));
  try {
    const exitCode = await run(directory, stopped.signal);
    if (kept !== null) say(`keys, data and logs are in ${directory}`);
    return exitCode;
  } catch (error) {
    if (stopped.signal.aborted) return INTERRUPTED;
    say(`The run failed: ${error instanceof Error ? error.message : String(error)}`);
    return 1;
  } finally {
    await stopAll();
    if (kept === null) await rm(directory, { recursive: true, force: true });
  }
}

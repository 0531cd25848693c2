import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { appCommand } from "@quorate/dev/apps";
import { CliError } from "../../shell/failure.ts";
import type { Terminal } from "../../shell/terminal.ts";
import { flagOf } from "./last-run.ts";
import { supervisorLogOf } from "./runs.ts";
import type { DevSummary } from "./summary.ts";
import type { SuperviseOptions } from "./supervise.ts";
import { openForWriting, makeDirectory } from "@quorate/platform/files";

/**
 * Starts the supervisor as a detached process, and waits for its summary. No timeout is needed
 * here, because each step of the start fails if it stalls.
 */
export async function startDetached(
  options: SuperviseOptions,
  placeFlags: Readonly<Record<string, string | number | undefined>>,
  terminal: Terminal,
) {
  makeDirectory(options.dir);
  const logFile = supervisorLogOf(options.dir);
  await using log = await openForWriting(logFile, "w", 0o600);
  const choices = { ...options.shape, ...options.rules, ...placeFlags };
  const flags = Object.entries(choices)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${flagOf(name)}=${value}`);
  flags.push(`--dir=${options.dir}`);
  if (options.last !== null) flags.push("--keep");
  const child = spawn(process.execPath, [...appCommand("@quorate/cli"), "dev", "up", ...flags], {
    detached: true,
    stdio: ["ignore", log.fd, log.fd, "ipc"],
  });
  terminal.note(`starting ${options.shape.trustees} trustees and their servers (log: ${logFile})…`);
  const ready = Promise.withResolvers<DevSummary>();
  child.on("message", (message: DevSummary | string) =>
    typeof message === "string" ? terminal.note(message) : ready.resolve(message),
  );
  const summary = await Promise.race([ready.promise, once(child, "exit").then(() => undefined)]);
  if (summary === undefined)
    throw new CliError(`the cluster did not start:\n${await readFile(logFile, "utf8")}`);
  child.disconnect();
  child.unref();
  return summary;
}

import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { promisify } from "node:util";
import { waitUntil } from "@quorate/dev/servers";
import { codeOf } from "../../shell/failure.ts";

/** Identifies a process, even if the system later reuses its pid. */
export interface ProcessRef {
  readonly pid: number;
  /** The start time as the system reports it. It is only compared, never parsed. */
  readonly startedAt: string;
}

/** The process that currently has this pid, or null if there is none. */
export async function processRef(pid: number): Promise<ProcessRef | null> {
  const startedAt = await startTimeOf(pid);
  return startedAt === null ? null : { pid, startedAt };
}

/** Whether the process still runs. A later process with the same pid does not count. */
export async function isAlive(ref: ProcessRef): Promise<boolean> {
  return (await startTimeOf(ref.pid)) === ref.startedAt;
}

/**
 * Signals the process, but never a later one with the same pid.
 * @returns false if it has exited
 */
export async function signalProcess(ref: ProcessRef, signal: NodeJS.Signals): Promise<boolean> {
  if (!(await isAlive(ref))) return false;
  try {
    process.kill(ref.pid, signal);
    return true;
  } catch (error) {
    if (codeOf(error) === "ESRCH") return false;
    throw error;
  }
}

async function startTimeOf(pid: number): Promise<string | null> {
  if (process.platform === "linux")
    return await readFile(`/proc/${pid}/stat`, "utf8").then(startTimeInStat, () => null);
  const listing = promisify(execFile)("ps", ["-o", "lstart=", "-p", String(pid)]);
  return (await listing.catch(() => null))?.stdout.trim() || null;
}

/** The start time in field 22 of /proc/<pid>/stat, in ticks since boot. Null for a zombie. */
export function startTimeInStat(stat: string): string | null {
  // The line begins "pid (name) state …", and the name may contain spaces and parentheses.
  const rest = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return rest[0] === "Z" ? null : (rest[19] ?? null);
}

export const endsWithin = (ref: ProcessRef, timeoutMs: number): Promise<boolean> =>
  waitUntil(async () => !(await isAlive(ref)), { timeoutMs, what: "its end" }).then(
    () => true,
    () => false,
  );

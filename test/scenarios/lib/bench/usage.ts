import { readFileSync } from "node:fs";

interface HasPid {
  readonly pid: number | null;
}

/** Linux counts CPU time in hundredths of a second. */
const TICK_MS = 10;

function procFile({ pid }: HasPid, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "utf8");
  } catch {
    return "";
  }
}

/** User and system time of all threads of a process. NaN when it has ended, and without `/proc`. */
export function cpuMsOf(process: HasPid): number {
  const stat = procFile(process, "stat");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
}

/** NaN when the process has ended, and without `/proc`. */
export const residentMiBOf = (process: HasPid): number =>
  Number(/^VmRSS:\s*(\d+) kB/m.exec(procFile(process, "status"))?.[1]) / 1_024;

export const sum = (figures: readonly number[]): number => figures.reduce((a, b) => a + b, 0);

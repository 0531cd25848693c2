import { readdirSync, readFileSync } from "node:fs";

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
export const cpuMsOf = (process: HasPid): number => statMs(process, 11, 12);

function statMs(process: HasPid, ...columns: number[]): number {
  const stat = procFile(process, "stat");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return sum(columns.map((column) => Number(fields[column]))) * TICK_MS;
}

/** With its children, living or ended. PostgreSQL has one for each connection. */
export function familyCpuMsOf(parent: HasPid): number {
  const pids = readdirSync("/proc").map(Number).filter(Number.isInteger);
  const isChild = (pid: number) => procFile({ pid }, "status").includes(`\nPPid:\t${parent.pid}\n`);
  const living = pids.filter(isChild).map((pid) => familyCpuMsOf({ pid }) || 0);
  return statMs(parent, 11, 12, 13, 14) + sum(living);
}

/** NaN when the process has ended, and without `/proc`. */
export const residentMiBOf = (process: HasPid): number =>
  Number(/^VmRSS:\s*(\d+) kB/m.exec(procFile(process, "status"))?.[1]) / 1_024;

/** The most that has been resident so far. NaN as above. */
export const peakMiBOf = (process: HasPid): number =>
  Number(/^VmHWM:\s*(\d+) kB/m.exec(procFile(process, "status"))?.[1]) / 1_024;

export const sum = (figures: readonly number[]): number => figures.reduce((a, b) => a + b, 0);

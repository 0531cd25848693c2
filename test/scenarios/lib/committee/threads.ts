import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { sum } from "../bench/usage.ts";

export const scheduleFileOf = (pid: number, tid: number): string =>
  `/proc/${pid}/task/${tid}/schedstat`;

/** The file begins with the thread's CPU time in nanoseconds. */
export const cpuMsIn = (schedule: string): number => Number.parseInt(schedule, 10) / 1e6;

/** The CPU time in ms of each thread of a process, by its id. The main thread's id is the pid. */
export function threadTimesOf(pid: number): ReadonlyMap<number, number> {
  const times = new Map<number, number>();
  try {
    for (const tid of readdirSync(`/proc/${pid}/task`).map(Number))
      times.set(tid, cpuMsIn(readFileSync(scheduleFileOf(pid, tid), "latin1")));
  } catch {
    // The process or one of its threads has ended.
  }
  return times;
}

const SHARE_MS = 2_000;

/** The share of a real core that a process uses in the next two seconds. */
export async function shareUsedBy(pid: number): Promise<number> {
  const usedMs = (): number => sum([...threadTimesOf(pid).values()]);
  const beforeMs = usedMs();
  await sleep(SHARE_MS);
  return (usedMs() - beforeMs) / SHARE_MS;
}

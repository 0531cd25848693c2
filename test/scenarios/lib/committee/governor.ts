// Usage: governor.ts SLOWDOWN PID…
//
// To a process with slow clocks, one real core would seem SLOWDOWN times as fast as it is. This
// program holds each busy thread to one core of dilated time: it stops a process while one of its
// threads has used more than its share. It ends with the process that started it.

import { closeSync, openSync, readSync } from "node:fs";
import { cpuMsIn, scheduleFileOf, threadTimesOf } from "./threads.ts";

const [slowdown = 1, ...pids] = process.argv.slice(2).map(Number);
/** A step takes some microseconds for each governed thread, so a large cluster gets longer steps. */
const STEP_MS = pids.length > 25 ? 10 : 4;
/** An idle thread saves up at most this much CPU time. */
const CREDIT_MS_MAX = 1;
/** Reading every thread in each step would take a core. Other threads are governed from this share. */
const BUSY_SHARE = 0.3;
const SURVEY_MS = 250 * slowdown;

interface Thread {
  readonly file: number;
  usedMs: number;
  creditMs: number;
}

const buffer = Buffer.alloc(64);
const readCpuMs = (file: number): number =>
  cpuMsIn(buffer.toString("latin1", 0, readSync(file, buffer, 0, buffer.length, 0)));

class Governed {
  readonly #pid: number;
  readonly #threads = new Map<number, Thread>();
  #surveyed: ReadonlyMap<number, number>;
  #isStopped = false;

  constructor(pid: number) {
    this.#pid = pid;
    this.#surveyed = threadTimesOf(pid);
    this.#govern(pid);
  }

  /** Starts to govern the threads that have been busy since the last survey. */
  survey(shareMs: number): void {
    const times = threadTimesOf(this.#pid);
    for (const [tid, usedMs] of times)
      if (usedMs - (this.#surveyed.get(tid) ?? 0) > BUSY_SHARE * shareMs) this.#govern(tid);
    this.#surveyed = times;
  }

  /** Credits each thread with its share of the time that has passed. */
  step(shareMs: number): void {
    let isAhead = false;
    for (const [tid, thread] of this.#threads)
      try {
        const usedMs = readCpuMs(thread.file);
        const creditMs = thread.creditMs + shareMs - (usedMs - thread.usedMs);
        thread.creditMs = Math.min(CREDIT_MS_MAX, creditMs);
        thread.usedMs = usedMs;
        isAhead ||= creditMs < 0;
      } catch {
        // The thread has ended.
        closeSync(thread.file);
        this.#threads.delete(tid);
      }
    this.setStopped(isAhead);
  }

  setStopped(isStopped: boolean): void {
    // The pid of a process that has ended may belong to another by now.
    if (isStopped === this.#isStopped || !this.#threads.has(this.#pid)) return;
    this.#isStopped = isStopped;
    try {
      process.kill(this.#pid, isStopped ? "SIGSTOP" : "SIGCONT");
    } catch {
      // The process has just ended.
    }
  }

  #govern(tid: number): void {
    if (this.#threads.has(tid)) return;
    const file = openSync(scheduleFileOf(this.#pid, tid), "r");
    this.#threads.set(tid, { file, usedMs: readCpuMs(file), creditMs: 0 });
  }
}

/** Calls `task` regularly, with the CPU time that one dilated core has had since the last call. */
function every(intervalMs: number, task: (shareMs: number) => void): void {
  let beforeMs = performance.now();
  setInterval(() => {
    const nowMs = performance.now();
    task((nowMs - beforeMs) / slowdown);
    beforeMs = nowMs;
  }, intervalMs);
}

const processes = pids.map((pid) => new Governed(pid));
every(STEP_MS, (shareMs) => {
  for (const one of processes) one.step(shareMs);
});
every(SURVEY_MS, (shareMs) => {
  for (const one of processes) one.survey(shareMs);
});
process.on("exit", () => {
  for (const one of processes) one.setStopped(false);
});
for (const event of ["disconnect", "SIGINT", "SIGTERM"]) process.on(event, () => process.exit());

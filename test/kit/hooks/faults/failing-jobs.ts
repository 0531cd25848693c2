import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { isMainThread } from "node:worker_threads";
import { Problems } from "@quorate/core/runtime";
import { MainProblems } from "../../../../packages/etcd-mode/src/submitter-program/thread/main-ports.ts";

const POLL_MS = 100;

/**
 * Lets a test fail any job of this process, in the list of problems that the job really reports to.
 * `PREFIX.seen` gets the name of each job that has run. Those in `PREFIX.failing` fail. The files
 * of a submitter's history thread are `PREFIX.history.*`.
 */
export function failJobsOnRequest(ofProcess: string): void {
  const prefix = isMainThread ? ofProcess : `${ofProcess}.history`;
  const { prototype } = isMainThread ? Problems : MainProblems;
  const reports = new Map<string, () => void>();
  let failing: readonly string[] = [];
  for (const method of ["noteTask", "advise"] as const) {
    const real = prototype[method];
    prototype[method] = function (task, error, ...need) {
      const report = (): void =>
        failing.includes(task)
          ? real.call(this, task, new Error(`planted in <${task}>`))
          : real.call(this, task, error, ...need);
      reports.set(task, report);
      report();
    };
  }
  setInterval(() => {
    writeJson(`${prefix}.seen`, [...reports.keys()]);
    if (!existsSync(`${prefix}.failing`)) return;
    failing = JSON.parse(readFileSync(`${prefix}.failing`, "utf8"));
    // An idle job would not run again.
    for (const report of reports.values()) report();
  }, POLL_MS).unref();
}

/** The other side never reads half a file. */
export function writeJson(file: string, content: unknown): void {
  writeFileSync(`${file}.new`, JSON.stringify(content));
  renameSync(`${file}.new`, file);
}

import { getEnvironmentData, isMainThread, setEnvironmentData } from "node:worker_threads";
import { failJobsOnRequest } from "./faults/failing-jobs.ts";
import { type FaultPoint, faultPointFrom } from "./faults/fault-point.ts";
import { type Recorded, StepFile } from "./steps/step-file.ts";

export const STEPS_OPTION = "--steps=";

/** What a test asked of this process. */
export interface Hooks {
  /** Null when no fault is armed. */
  readonly fault: FaultPoint | null;
  /** Begins the record of steps; null when none is wanted. */
  record(who: Recorded): StepFile | null;
}

/** Takes the tests' own option off the command line, because the product refuses it. */
export function takeHooks(): Hooks {
  // A worker thread gets no arguments.
  if (isMainThread) setEnvironmentData(STEPS_OPTION, process.argv.splice(2, 1).join());
  const option = getEnvironmentData(STEPS_OPTION) as string;
  if (!option.startsWith(STEPS_OPTION)) throw new Error(`${STEPS_OPTION}[DIR] must come first`);
  const directory = option.slice(STEPS_OPTION.length);
  if (process.env.CHAOS_JOBS !== undefined) failJobsOnRequest(process.env.CHAOS_JOBS);
  return {
    fault: faultPointFrom(process.env),
    record: (who) => (directory === "" ? null : new StepFile(directory, who)),
  };
}

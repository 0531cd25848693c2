import { existsSync } from "node:fs";
import { checkCalls, stepText } from "../../models/trace/lib/check-trace.ts";
import { findStepFiles, readCalls, StepFileError } from "../../models/trace/lib/recording.ts";

const SHOWN_CHARS = 300;

/** Holds every change of durable state that processes recorded in a folder against the TLA+ model. */
export function checkTrace(directory: string): {
  readonly steps: number;
  readonly problems: readonly string[];
} {
  const files = existsSync(directory) ? findStepFiles([directory]) : [];
  if (files.length === 0) return { steps: 0, problems: [] };
  try {
    const { counts, unfollowed, refusals } = checkCalls(readCalls(files));
    const problems = [
      ...refusals.map(
        (one) =>
          `no step of the model: ${one.guard} (${one.about}, ${one.call.place}, ${stepText(one).slice(0, SHOWN_CHARS)})`,
      ),
      ...unfollowed.map((what) => `not held against the model: ${what}`),
      ...(counts.commits === 0 ? ["no commit on etcd is recorded"] : []),
    ];
    return { steps: counts.calls, problems };
  } catch (error) {
    if (!(error instanceof StepFileError)) throw error;
    return { steps: 0, problems: [`not a record of steps: ${error.message}`] };
  }
}

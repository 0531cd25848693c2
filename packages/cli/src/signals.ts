import { constants } from "node:os";
import { EXIT } from "./failure.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Runs a task during which these signals call `handle` and do not end the process. */
export async function handlingSignals<T>(
  handle: (name: NodeJS.Signals) => void,
  task: () => Promise<T>,
): Promise<T> {
  for (const name of SIGNALS) process.on(name, handle);
  try {
    return await task();
  } finally {
    for (const name of SIGNALS) process.off(name, handle);
  }
}

/** The first signal aborts the task, with the reason that `onSignal` gives. The second ends at once; devkit then kills what still runs. */
export function interruptible<T>(
  onSignal: (name: NodeJS.Signals) => Error,
  task: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const stop = new AbortController();
  return handlingSignals(
    (name) => (stop.signal.aborted ? process.exit(EXIT.failed) : stop.abort(onSignal(name))),
    () => task(stop.signal),
  );
}

/** The exit code that a shell reports for a process that this signal ended. */
export const exitCodeAfter = (name: NodeJS.Signals): number => 128 + constants.signals[name];

import { constants } from "node:os";
import { EXIT } from "./failure.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/**
 * Signals within this many ms of the first count as the same signal. npm and a parent command forward
 * signals, so one signal to the process group can arrive several times.
 */
const ECHO_MS = 500;

/**
 * Runs a task, during which SIGINT, SIGTERM and SIGHUP call `handle` instead of ending the process.
 */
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

/**
 * Runs a task that the first signal aborts, with the error from `onSignal`. A second signal exits
 * the process at once, and `dev/servers` then kills the remaining child processes.
 */
export function interruptible<T>(
  onSignal: (name: NodeJS.Signals) => Error,
  task: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const stop = new AbortController();
  let firstMs = 0;
  const handle = (name: NodeJS.Signals): void => {
    if (!stop.signal.aborted) {
      firstMs = performance.now();
      stop.abort(onSignal(name));
    } else if (performance.now() - firstMs > ECHO_MS) process.exit(EXIT.failed);
  };
  return handlingSignals(handle, () => task(stop.signal));
}

/** The exit code that a shell reports for a process that this signal ended. */
export const exitCodeAfter = (name: NodeJS.Signals): number => 128 + constants.signals[name];

/** How long a last message may wait for a stalled reader of standard error, in ms. */
const LAST_MESSAGE_MS = 1_000;

/**
 * Flushes a service's log, and then forces an exit if standard error stays blocked. Otherwise a
 * stalled reader of standard error would keep the process alive, and its supervisor would not
 * restart it.
 */
export async function closeLog(logger: { flush(): Promise<void> }): Promise<void> {
  const exitIfStalled = (): void => {
    if (process.stderr.writableLength > 0 && process.stdout.writableLength === 0) process.exit();
  };
  await logger.flush().finally(() => setTimeout(exitIfStalled, LAST_MESSAGE_MS).unref());
}

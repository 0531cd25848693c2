import { addAbortListener } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { DevkitError } from "./errors.ts";

const DEFAULT_POLL_MS = 20;

export type Cancellable = { readonly signal?: AbortSignal | undefined };

export type WaitUntilParameters = {
  readonly timeoutMs: number;
  /** What is being waited for, to complete the sentence "timed out waiting for …". */
  readonly what: string;
  readonly pollMs?: number;
  readonly signal?: AbortSignal | undefined;
};

/**
 * Polls `condition` until it returns true. If it throws, the wait ends with its error. The signal
 * passed to `condition` aborts at the deadline, so a hanging request can't prolong the wait.
 * @throws DevkitError `WAIT_TIMEOUT` after `timeoutMs`, or the signal's reason when aborted
 */
export async function waitUntil(
  condition: (options: { signal: AbortSignal }) => boolean | Promise<boolean>,
  { timeoutMs, what, pollMs = DEFAULT_POLL_MS, signal }: WaitUntilParameters,
): Promise<void> {
  const deadline = new AbortController();
  using _timer = setTimeout(() => deadline.abort(), timeoutMs);
  const either =
    signal === undefined ? deadline.signal : AbortSignal.any([signal, deadline.signal]);
  const aborted = Promise.withResolvers<never>();
  using _listener = addAbortListener(either, () => aborted.reject(either.reason));
  // Prevents an unhandled rejection between two polls, when nothing awaits this promise.
  aborted.promise.catch(() => {});
  try {
    for (;;) {
      either.throwIfAborted();
      if (await Promise.race([condition({ signal: either }), aborted.promise])) return;
      await sleep(pollMs, undefined, { signal: either });
    }
  } catch (error) {
    signal?.throwIfAborted();
    if (!deadline.signal.aborted) throw error;
    throw new DevkitError("WAIT_TIMEOUT", `timed out after ${timeoutMs} ms waiting for ${what}`);
  }
}

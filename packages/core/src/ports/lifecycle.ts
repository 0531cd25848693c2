/** Passed to every asynchronous call: an aborted call rejects with the signal's reason and may or may not have taken effect. */
export interface AbortOptions {
  readonly signal?: AbortSignal | undefined;
}

/**
 * A component that can be started and stopped. Both methods are idempotent, and a stopped component
 * is never restarted.
 */
export interface Lifecycle {
  start(options?: AbortOptions): Promise<void>;
  stop(options?: AbortOptions): Promise<void>;
}

/**
 * Settles like the promise, unless the signal aborts first. It then rejects with the signal's
 * reason.
 */
export function untilAborted<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise;
  return new Promise<T>((resolve, reject) => {
    const onAbort = (): void => reject(abortReasonOf(signal));
    signal.addEventListener("abort", onAbort, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", onAbort));
    if (signal.aborted) onAbort();
  });
}

export function abortReasonOf(signal: AbortSignal): Error {
  const reason: unknown = signal.reason;
  return reason instanceof Error ? reason : new Error(String(reason));
}

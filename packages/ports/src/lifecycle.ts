/** Passed to every asynchronous call: an aborted call rejects with the signal's reason and may or may not have taken effect. */
export interface AbortOptions {
  readonly signal?: AbortSignal | undefined;
}

/** Something that runs. `start` and `stop` are each idempotent; a stopped part is not started again. */
export interface Lifecycle {
  start(options?: AbortOptions): Promise<void>;
  stop(options?: AbortOptions): Promise<void>;
}

/** The promise's outcome, or the signal's reason if that is first. */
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

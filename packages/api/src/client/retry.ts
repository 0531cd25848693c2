import { RETRY_AFTER_SECONDS } from "../refusals.ts";
import { ApiError, type CallOptions } from "./request.ts";

/**
 * How long to retry by default, in ms. It is four times the default voting deadline, because
 * a trustee that gives up before the others may miss the vote.
 */
const RETRY_MS = 120_000;

/**
 * The pause before a retry, in ms. It does not grow, because other trustees may start an id's
 * deadline at any time.
 */
export const PAUSE_MS = 1_000 * RETRY_AFTER_SECONDS;

export interface RetryOptions extends CallOptions {
  /**
   * How long to retry a `retryable` error, in ms. Default 120,000. With 0 the first error is final.
   * With `Infinity`, report the errors in `onRetry`.
   */
  readonly retryMs?: number | undefined;
  /** Called before each pause between retries. If it throws, the call rejects with that error. */
  readonly onRetry?: ((error: ApiError) => void) | undefined;
}

/** How long to wait after this error before the next attempt, in ms. */
export const pauseAfter = (error: unknown): number =>
  Math.max(PAUSE_MS, (error instanceof ApiError && error.retryAfterMs) || 0);

/**
 * Tells `onRetry` that a failed call will be tried again, or ends the call.
 * @param retryAtMs when the next attempt would start, counted from the start of `retryMs`
 * @throws the error, if it is permanent or the time for retries is over
 */
export function announceRetryOrThrow(
  error: unknown,
  retryAtMs: number,
  options: RetryOptions,
): void {
  const { retryMs = RETRY_MS, onRetry } = options;
  const isTransient = error instanceof ApiError && error.retryable;
  if (!isTransient || retryAtMs > retryMs) throw error;
  onRetry?.(error);
}

/**
 * Waits before the next attempt. The jitter spreads the clients of a server that restarts.
 * @param sinceMs when `retryMs` began, by `performance.now()`
 * @throws as `announceRetryOrThrow`
 */
export async function pauseOrThrow(
  error: unknown,
  sinceMs: number,
  options: RetryOptions,
): Promise<void> {
  const pauseMs = pauseAfter(error) + (PAUSE_MS * Math.random()) / 2;
  announceRetryOrThrow(error, performance.now() + pauseMs - sinceMs, options);
  await sleep(pauseMs, options.signal);
}

/** Repeats an idempotent call while its error is transient, for at most `retryMs`. */
export async function retry<T>(call: () => Promise<T>, options: RetryOptions): Promise<T> {
  const sinceMs = performance.now();
  for (;;) {
    try {
      return await call();
    } catch (error) {
      await pauseOrThrow(error, sinceMs, options);
    }
  }
}

/**
 * Sleeps, but resolves early when the signal aborts. The caller's next request then rejects with
 * the signal's reason.
 */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, signal?.aborted ? 0 : ms);
    signal?.addEventListener("abort", end);
  });
}

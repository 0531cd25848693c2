/**
 * How long to retry by default, in ms. It is four times the default voting deadline, because
 * a trustee that gives up before the others may miss the vote.
 */
export const RETRY_MS = 120_000;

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

import { useEffect, useState } from "preact/hooks";
import { ApiError, read } from "./api.ts";

/** The pause between an answer and the next request, in ms. */
const REFRESH_MS = 2_000;
/** The pause after a failed request, in ms. */
const RETRY_MS = 1_000;
/** Transient failures are reported once at least two in a row have spanned this time, in ms. */
const OUTAGE_MS = 3_000;

export interface Polled<T> {
  /** The last answer. It stays through an outage, but not after a refusal. */
  readonly answer: T | null;
  /** A refusal, or the last of the failures of an outage. */
  readonly failure: ApiError | null;
}

const NOTHING: Polled<never> = { answer: null, failure: null };

/**
 * Keeps the answer of an API path current. It never returns the answer of an earlier path, and stops
 * once the token is refused.
 * @param path null to ask for nothing
 */
export function usePolled<T>(path: string | null): Polled<T> {
  const [last, setLast] = useState<Polled<T> & { path: string | null }>({ ...NOTHING, path: null });
  useEffect(() => {
    if (path === null) return undefined;
    const over = new AbortController();
    void poll<T>(path, (polled) => setLast({ ...polled, path }), over.signal);
    return () => over.abort();
  }, [path]);
  return last.path === path ? last : NOTHING;
}

/** The statuses that say that the token or the thing asked for is gone. */
const GONE = [401, 404, 410];

/** A path that has been answered is right, so even a 400 for it may be a single mishap. */
const mayPass = ({ retryable, status }: ApiError, hasAnswered: boolean): boolean =>
  retryable || (hasAnswered && !GONE.includes(status));

/** Asks for a path again and again, and reports each answer, refusal and outage. */
export async function poll<T>(
  path: string,
  report: (polled: Polled<T>) => void,
  signal: AbortSignal,
): Promise<void> {
  let answer: T | null = null;
  let failingSinceMs: number | null = null;
  while (!signal.aborted) {
    const askedMs = performance.now();
    const found = await read<T>(path);
    if (signal.aborted) return;
    if (found instanceof ApiError && mayPass(found, answer !== null)) {
      const isOutage = failingSinceMs !== null && performance.now() - failingSinceMs >= OUTAGE_MS;
      failingSinceMs ??= askedMs;
      if (isOutage) report({ answer, failure: found });
    } else {
      failingSinceMs = null;
      const failure = found instanceof ApiError ? found : null;
      answer = found instanceof ApiError ? null : found;
      report({ answer, failure });
      if (failure?.status === 401) return;
    }
    await new Promise((done) => setTimeout(done, failingSinceMs === null ? REFRESH_MS : RETRY_MS));
  }
}

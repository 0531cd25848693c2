import { useEffect, useState } from "preact/hooks";
import { pathWith, segmentOf } from "../shared/api.ts";
import { type Polled, poll } from "../shared/use-polled.ts";

/** How long the node may work before it reports its progress, in ms. The page's timeout is longer. */
const WAIT_MS = 5_000;

type Query = Parameters<typeof pathWith>[1];

/** The path of something that belongs to a question's document, such as `diff`. */
export const documentPath = (name: string, part: string, query: Query = {}): string =>
  pathWith(`/v1/questions/${segmentOf(name)}/${part}`, { ...query, waitMs: WAIT_MS });

/**
 * Asks until there is an answer or a refusal, and then no more. A value's document never changes,
 * and the node reads the whole file for each request.
 * @param path null to ask for nothing
 */
export function useDocument<T>(path: string | null): Polled<T> {
  const [last, setLast] = useState<Polled<T> & { path: string }>();
  useEffect(() => {
    if (path === null) return undefined;
    const over = new AbortController();
    const report = (polled: Polled<T>): void => {
      setLast({ ...polled, path });
      if (!polled.failure?.retryable) over.abort();
    };
    void poll(path, report, over.signal);
    return () => over.abort();
  }, [path]);
  return last?.path === path ? last : { answer: null, failure: null };
}

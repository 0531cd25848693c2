import type { Clock } from "@quorate/ports";

/**
 * All results, in the order they came in; or those that are there `graceMs` after they were enough, so that
 * a slow or dead endpoint costs no more than that. With no grace it does not wait at all.
 * Rejects as soon as one rejects.
 */
export function gather<T>(
  asked: readonly Promise<T>[],
  rule: { readonly enough: (there: readonly T[]) => boolean; readonly graceMs: number },
  clock: Clock,
): Promise<readonly T[]> {
  if (asked.length === 0) return Promise.resolve([]);
  let endGrace: (() => void) | null = null;
  return new Promise<readonly T[]>((resolve, reject) => {
    const there: T[] = [];
    for (const one of asked) {
      one.then((result) => {
        there.push(result);
        if (there.length === asked.length) resolve(there);
        else if (endGrace === null && rule.enough(there)) {
          if (rule.graceMs === 0) resolve([...there]);
          else endGrace = clock.schedule(rule.graceMs, () => resolve([...there]));
        }
      }, reject);
    }
  }).finally(() => endGrace?.());
}

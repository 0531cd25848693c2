import type { Problem } from "@quorate/api";
import { isoTime } from "@quorate/core";

/** After a longer pause between two lists, a problem may have ended and come back. */
const PAUSE_MS_MAX = 60_000;

/**
 * Dates the problems that have no beginning of their own: by the first of the lists in a row that had them.
 * What was there when the row began gets no date.
 * A problem stays the same while its alert does, and its cause up to the first colon.
 */
export function createOnsets(): (problems: readonly Problem[]) => Problem[] {
  let last = { atMs: 0, known: new Map<string, string | null>() };
  return (problems) => {
    const atMs = Date.now();
    const before = atMs - last.atMs > PAUSE_MS_MAX ? null : last.known;
    last = { atMs, known: new Map() };
    return problems.map((problem) => {
      const key = `${problem.alert} ${problem.cause.split(":", 1)[0]}`;
      const seen = before?.has(key) === false ? isoTime(atMs) : (before?.get(key) ?? null);
      const since = problem.since ?? seen;
      last.known.set(key, since);
      return { ...problem, since };
    });
  };
}

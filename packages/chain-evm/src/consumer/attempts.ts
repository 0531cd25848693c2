// How an open log is searched for. The chain does not say how many of its attempts were aborted,
// and their number has no bound.

import { FIRST_ATTEMPT } from "./ids.ts";

/** Nearly all logs are recorded within these. */
const USUAL_ATTEMPTS = 4;
/** An abort takes a deadline, so attempts follow each other no faster than this for long, in ms. */
const ATTEMPT_MS = 5_000;
/** As many as one call of the recorder reads. */
const PAGE = 200;

/** The longest pause between two looks at a log, in ms. */
const LOOK_MS_MAX = 300_000;

/** The pause before the next look at a log that has not changed for so long, in ms. */
export function lookPauseMs(unchangedMs: number): number {
  return Math.min(unchangedMs / 4, LOOK_MS_MAX);
}

export function firstAttempts(count: number): number[] {
  return Array.from({ length: count }, (_, index) => FIRST_ATTEMPT + index);
}

/**
 * The attempts to read at one look at a log that has waited so long. The range grows to a page.
 * From then on each look adds one further page, in the order 2, 2 3, 2 3 4, and so on. So a look
 * costs at most two calls, and every attempt is read again and again.
 * @param looks how often the log has been looked at
 */
export function attemptsToSearch(waitedMs: number, looks: number): number[] {
  const reach = USUAL_ATTEMPTS + Math.floor(Math.max(0, waitedMs) / ATTEMPT_MS);
  if (reach <= PAGE) return firstAttempts(reach);
  let turn = looks;
  for (let sweep = 1; turn >= sweep; sweep++) turn -= sweep;
  const first = firstAttempts(PAGE);
  return [...first, ...first.map((attempt) => attempt + (turn + 1) * PAGE)];
}

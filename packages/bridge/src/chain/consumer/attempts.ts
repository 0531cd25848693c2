// Chooses which voting attempts to look up in the recorder for an unpaid deposit. Each aborted vote
// is retried under the next attempt number. The chain does not show how many were aborted, and
// their number is unbounded.

import { FIRST_ATTEMPT } from "./ids.ts";

/** Nearly all deposits are recorded within this many voting attempts. */
const USUAL_ATTEMPTS = 4;
/**
 * For every this many ms that a deposit has waited, one more attempt number is looked up in the
 * recorder. That outpaces the real retries, because each aborted vote takes a whole vote deadline.
 */
const ATTEMPT_MS = 5_000;
/** The number of voting attempts whose results one recorder call can read. */
const PAGE = 200;

/** Maximum interval between two checks of a deposit, in ms. */
const LOOK_MS_MAX = 300_000;

/**
 * The delay before the next check of a deposit whose state has not changed for `unchangedMs`, in
 * ms.
 */
export function lookPauseMs(unchangedMs: number): number {
  return Math.min(unchangedMs / 4, LOOK_MS_MAX);
}

export function firstAttempts(count: number): number[] {
  return Array.from({ length: count }, (_, index) => FIRST_ATTEMPT + index);
}

/**
 * The voting attempts to look up in one check of a deposit that has waited for `waitedMs`. The
 * range grows with the wait, up to one page. After that, each check reads the first page and one
 * more, in the order 2; 2, 3; 2, 3, 4; and so on. So a check costs at most two calls, and every
 * attempt is eventually read repeatedly.
 * @param looks how many times the deposit has been checked
 */
export function attemptsToSearch(waitedMs: number, looks: number): number[] {
  const reach = USUAL_ATTEMPTS + Math.floor(Math.max(0, waitedMs) / ATTEMPT_MS);
  if (reach <= PAGE) return firstAttempts(reach);
  let turn = looks;
  for (let sweep = 1; turn >= sweep; sweep++) turn -= sweep;
  const first = firstAttempts(PAGE);
  return [...first, ...first.map((attempt) => attempt + (turn + 1) * PAGE)];
}

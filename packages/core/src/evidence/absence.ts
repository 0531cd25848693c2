/** One continuous period in which a trustee missed deadlines. Times are ms since the Unix epoch. */
export interface Absence {
  /** The sequence number of this period among the trustee's absences, from 1. */
  readonly number: number;
  /** How many ids the trustee has missed in this period. */
  readonly missed: number;
  readonly lastMissedAtMs: number;
  /** When the trustee voted again. Null while it is still absent. */
  readonly returnedAtMs: number | null;
}

/**
 * Updates a trustee's newest period of absence for one more missed deadline. The result's `missed`
 * is 1 if a new period begins.
 *
 * A miss is recorded only when the id's deadline ends, so misses keep arriving after the trustee
 * has resumed voting. They belong to the old period if their id opened before the trustee returned.
 */
export function absenceAfterSilence(
  newest: Absence | undefined,
  silence: { readonly openedAtMs?: number | undefined; readonly detectedAtMs: number },
): Absence {
  const { detectedAtMs, openedAtMs = detectedAtMs } = silence;
  if (newest === undefined || openedAtMs > (newest.returnedAtMs ?? Infinity)) {
    const number = (newest?.number ?? 0) + 1;
    return { number, missed: 1, lastMissedAtMs: detectedAtMs, returnedAtMs: null };
  }
  const lastMissedAtMs = Math.max(newest.lastMissedAtMs, detectedAtMs);
  return { ...newest, missed: newest.missed + 1, lastMissedAtMs };
}

/**
 * Ends a period of absence when the trustee votes. The return is never dated before the last missed
 * deadline, whatever the vote's timestamp says.
 */
export function absenceAfterVote(newest: Absence, issuedAtMs: number): Absence {
  if (newest.returnedAtMs !== null) return newest;
  return { ...newest, returnedAtMs: Math.max(issuedAtMs, newest.lastMissedAtMs) };
}

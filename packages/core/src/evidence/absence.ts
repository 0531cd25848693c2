/** One stretch in which a trustee missed deadlines. Times are ms since the Unix epoch. */
export interface Absence {
  /** Counts the trustee's stretches from 1. */
  readonly number: number;
  /** Ids that it has missed in this stretch. */
  readonly missed: number;
  readonly lastMissedAtMs: number;
  /** Null until it votes again. */
  readonly returnedAtMs: number | null;
}

/**
 * A trustee's newest stretch after one more silence. `missed` is 1 if the silence begins a stretch.
 *
 * A silence is recorded at its id's deadline. So silences keep coming after the trustee is back,
 * between its new votes. They belong to the old stretch if their id had opened before the return.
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

/** The same after a vote of the trustee. The vote follows the last silence, whatever its own clock says. */
export function absenceAfterVote(newest: Absence, issuedAtMs: number): Absence {
  if (newest.returnedAtMs !== null) return newest;
  return { ...newest, returnedAtMs: Math.max(issuedAtMs, newest.lastMissedAtMs) };
}

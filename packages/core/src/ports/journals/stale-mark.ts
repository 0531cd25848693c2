/** What to do when a trustee's keys may have signed more than one directory's journals show. */
export const STALE_JOURNAL_ADVICE =
  "Leave only one process with these keys running. If one of two directories has signed nothing since it was copied, delete it, and keep the other. Otherwise stop the node, and replace its keys. Never copy one set of journals over another. The runbook JournalStale has the details.";

/**
 * Keeps the proof that this trustee's keys have signed something that its journals lack: they are an
 * older copy, or another process has used the keys. The journals may then lack a signed outcome too,
 * and no restart can restore that, so only an operator removes the mark.
 */
export interface StaleMark {
  /** The first proof, with its time. Null if there is no mark. */
  read(): string | null;
  /**
   * Keeps the proof durably, unless there is a mark already. The node still starts, because a lost
   * end of its vote journal gives the same proof, and is harmless. Never throws.
   */
  set(proof: string): void;
  /**
   * Records durably that this process ends because another one has proven that it runs with the
   * keys. The node then does not start here again: it would take over when the other one stops, and
   * leave neither with complete journals. Never throws.
   */
  setRefused(reason: string): void;
}

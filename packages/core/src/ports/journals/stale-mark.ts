/**
 * Keeps the proof that this trustee's keys have signed something that its journals lack: they are an
 * older copy, or another process has used the keys. The journals may then lack a signed outcome too,
 * and no restart can restore that, so only an operator removes the mark.
 */
export interface StaleMark {
  /** The first proof, with its time. Null if there is no mark. */
  read(): string | null;
  /** Keeps the proof durably, unless there is a mark already. Never throws. */
  set(proof: string): void;
}

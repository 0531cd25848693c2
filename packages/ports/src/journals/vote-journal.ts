import type { Epoch, TxId, Value } from "@quorate/core";

export interface JournalEntry {
  readonly txId: TxId;
  readonly value: Value;
  /** Of the charter under which the value was signed last. */
  readonly epoch: Epoch;
}

/**
 * Every vote that this trustee has signed, on its own disk, for ever. A node that forgets one could sign a second value for
 * that transaction, and would be banned on its own signatures.
 */
export interface VoteJournal {
  /** Comes first. Begins an empty journal where none is. Idempotent. */
  open(): Promise<void>;
  get(txId: TxId): JournalEntry | undefined;
  /** Resolves when the entries are durable; only then may they be signed. The first value of a transaction stays. */
  append(entries: readonly JournalEntry[]): Promise<void>;
  /** Whether it was ever found to be lost or older: this trustee may have signed votes that are not in it. */
  readonly hasGaps: boolean;
  /** Sets `hasGaps` for ever. It is durable with the next `append`, also an empty one. */
  noteGaps(): void;
  close(): Promise<void>;
}

import { StoreError } from "../errors.ts";

/**
 * A watch needs revisions that the store has compacted away. A reader of history has lost them. Any
 * other reader reads the present state, and watches from there.
 */
export class CompactedError extends StoreError {
  /** The store still has every revision after this one. Null if that is unknown. */
  readonly compactedAt: bigint | null;

  constructor(message: string, compactedAt: bigint | null = null) {
    super("CORRUPT", message, { retryable: false });
    this.compactedAt = compactedAt;
  }
}

import { StoreError } from "../errors.ts";

/**
 * A watch needs revisions that the store has compacted away. A reader of history has lost them. Any
 * other reader reads the present state, and watches from there.
 */
export class CompactedError extends StoreError {
  constructor(message: string) {
    super("CORRUPT", message, { retryable: false });
  }
}

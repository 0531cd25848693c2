import type { TxId, Value } from "@quorate/core";
import type { BlockRef } from "@quorate/core/ports";

/** The contract's final `Recorded` events, on a node that follows them. */
export interface FinalEvents {
  /**
   * Reads the events up to this final block, unless the node is too far behind to do so quickly.
   * Does not reject if a server fails.
   */
  followTo(final: BlockRef, options: { readonly signal: AbortSignal }): Promise<void>;
  /** Returns the id's value from a recent event, and forgets the event. */
  take(txId: TxId): Value | undefined;
}

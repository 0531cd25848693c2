import type { TxId, Value } from "@quorate/core";

/** The contract's final events, where the node follows them. */
export interface FinalEvents {
  /** Reads the events up to this final block, if that is little work. Never rejects for a server. */
  followTo(final: bigint, options: { readonly signal: AbortSignal }): Promise<void>;
  /** The value in a recent event. Each is given once. */
  take(txId: TxId): Value | undefined;
}

import type { TxId } from "@quorate/core";
import type { Hex } from "./chain.ts";
import type { Anchor } from "./ledger.ts";
import type { AbortOptions } from "./lifecycle.ts";

/** The chain transaction that recorded a result. */
export interface RecordPlace {
  readonly txHash: Hex;
  readonly blockNumber: bigint;
}

/**
 * Finds the transactions of final results, as endpoints agree. It leaves out those that it can't find.
 * @throws ChainError, or the signal's reason
 */
export type FindRecords = (
  txIds: readonly TxId[],
  options: AbortOptions,
) => Promise<ReadonlyMap<TxId, RecordPlace>>;

/** The contract's last anchor at a block, as endpoints agree. Its size is 0 while there is none. @throws ChainError */
export type ReadAnchorAt = (block: bigint, options: AbortOptions) => Promise<Anchor>;

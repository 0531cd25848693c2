import type { TxId } from "../ids.ts";
import type { Hex } from "./chain.ts";
import type { Anchor } from "./ledger.ts";
import type { AbortOptions } from "./lifecycle.ts";

/** The chain transaction that recorded a result. */
export interface RecordPlace {
  readonly txHash: Hex;
  readonly blockNumber: bigint;
}

/**
 * Finds the chain transactions that recorded these final results, using answers on which the
 * endpoints agree. Results that it can't find are omitted.
 * @throws ChainError, or the signal's reason
 */
export type FindRecords = (
  txIds: readonly TxId[],
  options: AbortOptions,
) => Promise<ReadonlyMap<TxId, RecordPlace>>;

/**
 * Reads the last ledger checkpoint (anchor) that the contract held at a block. The RPC endpoints
 * must agree on the answer. The size is 0 if there is no anchor yet.
 * @throws ChainError
 */
export type ReadAnchorAt = (block: bigint, options: AbortOptions) => Promise<Anchor>;

import { LIMITS, recordKeyOf, type TxId } from "@quorate/core";
import type { AbortOptions, Chain, Hex } from "@quorate/ports";
import { LRUCache } from "lru-cache";
import { readAgreed } from "../client/agreement.ts";
import { createEndpointPool, type PoolDependencies } from "../client/endpoint-pool.ts";
import type { EvmChainOptions } from "../client/evm-chain.ts";
import { addressHex } from "../rpc/hex.ts";
import type { RpcCall } from "../rpc/json-rpc.ts";
import { quantity, readLogs } from "../rpc/rpc-shapes.ts";
import { eventOf } from "./read-events.ts";

/** The chain transaction that recorded a result. */
export interface RecordPlace {
  readonly txHash: Hex;
  readonly blockNumber: bigint;
}

/** Ask only for final results: answers are cached. @throws ChainError, or the signal's reason */
export type FindRecord = (txId: TxId, options: AbortOptions) => Promise<RecordPlace | null>;

/**
 * Finds a result's transaction, whoever sent it, in the events of the block that its record names.
 * Endpoints must agree. It finds none on a chain whose contracts see another chain's block numbers.
 */
export function createRecordFinder(
  options: EvmChainOptions,
  dependencies: PoolDependencies & { readonly chain: Pick<Chain, "recordsOf"> },
): FindRecord {
  const pool = createEndpointPool({ ...options, unhealthyMs: 0 }, dependencies);
  const address = addressHex(options.contractAddress);
  const places = new LRUCache<Hex, RecordPlace>({
    maxSize: LIMITS.viewTransactionsMax,
    sizeCalculation: () => 1,
  });
  let lastSearch: Promise<unknown> = Promise.resolve();

  async function readBlockOf(txId: TxId, how: AbortOptions): Promise<void> {
    const [record] = await dependencies.chain.recordsOf([txId], "latest", { ...how, agreed: true });
    if (!record) return;
    const { blockNumber } = record;
    const found = await readAgreed(
      pool,
      "events",
      (call) => hashesIn(call, address, blockNumber),
      how,
    );
    for (const { key, txHash } of found) places.set(key, { txHash, blockNumber });
  }

  return async (txId, how) => {
    const key = recordKeyOf(options.clusterId, txId);
    if (!places.has(key)) {
      // One at a time: clients ask for a whole batch at once, and the first search finds all of it.
      const search = lastSearch.then(() => (places.has(key) ? undefined : readBlockOf(txId, how)));
      lastSearch = search.catch(() => {});
      await search;
    }
    return places.get(key) ?? null;
  };
}

/** Sorted, so that endpoints agree whatever order they answer in. */
async function hashesIn(
  call: RpcCall,
  address: Hex,
  block: bigint,
): Promise<{ key: Hex; txHash: Hex }[]> {
  const filter = { address, fromBlock: quantity(block), toBlock: quantity(block) };
  return readLogs(await call("eth_getLogs", [filter]))
    .flatMap(eventOf)
    .flatMap((event) => (event.kind === "recorded" ? { key: event.key, txHash: event.txHash } : []))
    .sort((a, b) => (a.key < b.key ? -1 : 1));
}

import { LIMITS, recordKeyOf, type TxId } from "@quorate/core";
import {
  type AbortOptions,
  type Chain,
  ChainError,
  type FinalityMode,
  type FindRecords,
  type Hex,
  type RecordPlace,
  untilAborted,
} from "@quorate/core/ports";
import { LRUCache } from "lru-cache";
import { searchLogs } from "../client/agreed-logs.ts";
import { EndpointPool, type PoolDependencies } from "../client/endpoint-pool.ts";
import type { ChainLog } from "../logs/log-shapes.ts";
import { max } from "../rpc/figures.ts";
import { addressHex } from "../rpc/hex.ts";
import { nullOn } from "../rpc/json-rpc.ts";
import type { EvmChainOptions } from "./evm-chain.ts";
import { eventOf } from "./read-events.ts";

/**
 * How many of the newest final blocks are searched if a record's event is not in the block that it
 * names. That is more than Arbitrum's final block advances at once, and within most providers'
 * range limit.
 */
const RECENT_BLOCKS = 5_000n;
/** Maximum pages of logs per block range, because any API client can start a search. */
const PAGES_MAX = 10;

/**
 * Finds the transactions that recorded results, regardless of their sender, in the events of the
 * block that each record names. On a rollup whose contracts see the parent chain's block numbers,
 * it searches the newest final blocks instead. Ask only for final results, because answers are
 * cached.
 */
export function createRecordFinder(
  options: EvmChainOptions & { readonly finality: FinalityMode },
  dependencies: PoolDependencies & { readonly chain: Pick<Chain, "recordsOf" | "finalizedHead"> },
): FindRecords {
  const { chain } = dependencies;
  const pool = new EndpointPool({ ...options, unhealthyMs: 0 }, dependencies, "pair");
  const address = addressHex(options.contractAddress);
  const places = new LRUCache<Hex, RecordPlace>({
    maxSize: LIMITS.viewTransactionsMax,
    sizeCalculation: () => 1,
  });
  let lastSearch: Promise<unknown> = Promise.resolve();

  async function readEvents(
    from: bigint,
    to: bigint,
    keys: readonly Hex[] | null,
    how: AbortOptions,
  ): Promise<void> {
    const filter = keys === null ? { address } : { address, topics: [null, keys] };
    const range = { from: Number(from), to: Number(to) };
    let pagesLeft = PAGES_MAX;
    const pages = searchLogs(pool, { what: "events", filter, decode: placesIn, ...range, ...how });
    for await (const { found } of pages) {
      for (const { key, ...place } of found) places.set(key, place);
      if (--pagesLeft === 0 || keys?.every((key) => places.has(key))) return;
    }
  }

  async function search(keys: ReadonlyMap<TxId, Hex>, how: AbortOptions): Promise<void> {
    how.signal?.throwIfAborted();
    const agreed = { ...how, agreed: true };
    for (const [txId, key] of keys) {
      if (places.has(key)) continue;
      const [record] = await chain.recordsOf([txId], "latest", agreed);
      if (!record) continue;
      // On a rollup, the record may have a parent-chain block number above this chain's head, which
      // endpoints refuse.
      await readEvents(record.blockNumber, record.blockNumber, null, how).catch(nullOn(ChainError));
      if (places.has(key)) continue;
      const final = (await chain.finalizedHead(options.finality, agreed))?.number ?? 0n;
      const missing = [...keys.values()].filter((one) => !places.has(one));
      return await readEvents(max(0n, final - RECENT_BLOCKS + 1n), final, missing, how);
    }
  }

  return async (txIds, how) => {
    const keys = new Map(txIds.map((txId) => [txId, recordKeyOf(options.clusterId, txId)]));
    if (keys.values().some((key) => !places.has(key))) {
      // Run one search at a time: clients ask for all results of a batch at once, and the first
      // search finds them all.
      const searching = lastSearch.then(() => search(keys, how));
      lastSearch = searching.catch(() => {});
      await untilAborted(searching, how.signal);
    }
    const found = new Map<TxId, RecordPlace>();
    for (const [txId, key] of keys) {
      const place = places.get(key);
      if (place !== undefined) found.set(txId, place);
    }
    return found;
  };
}

/** Sorted, so that endpoints agree whatever order they answer in. */
function placesIn(logs: readonly ChainLog[]): (RecordPlace & { key: Hex })[] {
  return logs
    .flatMap(eventOf)
    .flatMap((event) =>
      event.kind === "recorded"
        ? { key: event.key, txHash: event.txHash, blockNumber: event.block }
        : [],
    )
    .sort((a, b) => (a.key < b.key ? -1 : 1));
}

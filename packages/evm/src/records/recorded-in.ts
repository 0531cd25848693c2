import type { Hex, RecordedKeys } from "@quorate/core/ports";
import { blockUpTo } from "../logs/blocks.ts";
import { listLogs } from "../logs/list-logs.ts";
import type { RpcCall } from "../rpc/json-rpc.ts";
import { eventOf } from "./read-events.ts";

/**
 * The keys that the contract recorded from `fromBlock` to `toBlock` inclusive, according to one
 * endpoint.
 * @param knownBlock a block that the endpoint has just shown
 */
export async function recordedIn(
  call: RpcCall,
  address: Hex,
  fromBlock: bigint,
  toBlock: bigint,
  knownBlock = -1n,
): Promise<RecordedKeys> {
  const range = { from: Number(fromBlock), to: Number(toBlock) };
  // Check that the endpoint has the last block, because many return an empty list for blocks that
  // they don't have yet.
  if (knownBlock < toBlock) await blockUpTo(call, range.to);
  const events = (await listLogs(call, { address }, range)).flatMap(eventOf);
  const keys = events.flatMap((event) => {
    if (event.kind !== "recorded") return [];
    const { key, value, block, txHash } = event;
    return [{ key, value, block, txHash }];
  });
  const epochs = events.flatMap((event) => (event.kind === "advanced" ? event.epoch : []));
  const newEpoch = Math.max(...epochs);
  return {
    // Sorted, so that endpoints agree whatever order they answer in.
    keys: keys.toSorted((a, b) => (a.key < b.key ? -1 : 1)),
    hasDeployment: epochs.includes(1),
    ...(newEpoch > 1 && { newEpoch }),
  };
}

import type { Hex, RecordedKeys } from "@quorate/ports";
import { eventOf } from "../recorder/read-events.ts";
import { malformed, type RpcCall } from "../rpc/json-rpc.ts";
import { quantity, readLogs } from "../rpc/rpc-shapes.ts";
import { blockByNumber } from "./chain-reads.ts";
import { passing } from "./endpoint-pool.ts";

/** What one endpoint says that the contract recorded in these blocks, both included. */
export async function recordedIn(
  call: RpcCall,
  address: Hex,
  fromBlock: bigint,
  toBlock: bigint,
): Promise<RecordedKeys> {
  // Many endpoints answer with an empty list for blocks that they don't have yet.
  if ((await blockByNumber(call, toBlock)) === null)
    throw passing("RPC_ERROR", `the endpoint does not have block ${toBlock} yet`);
  const filter = { address, fromBlock: quantity(fromBlock), toBlock: quantity(toBlock) };
  const events = readLogs(await call("eth_getLogs", [filter])).flatMap(eventOf);
  if (events.some(({ block }) => block < fromBlock || block > toBlock))
    throw malformed("has a log of a block that was not asked for");
  const keys = events.flatMap((event) => {
    if (event.kind !== "recorded") return [];
    const { key, value, block, txHash } = event;
    return [{ key, value, block, txHash }];
  });
  return {
    // Sorted, so that endpoints agree whatever order they answer in.
    keys: keys.toSorted((a, b) => (a.key < b.key ? -1 : 1)),
    hasDeployment: events.some((event) => event.kind === "advanced" && event.epoch === 1),
  };
}

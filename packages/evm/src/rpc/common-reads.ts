// Basic reads against one endpoint, shared by many callers.

import type { BlockRef } from "@quorate/core/ports";
import { malformed, type RpcCall, RpcFailure } from "./json-rpc.ts";
import { quantity, readBlock, readQuantity } from "./rpc-shapes.ts";

export async function chainIdOf(call: RpcCall): Promise<number> {
  return Number(readQuantity(await call("eth_chainId", []), "chain id"));
}

/** @throws RpcFailure also if the endpoint has no such block */
export async function requireBlock(
  call: RpcCall,
  at: number | "latest" | "safe" | "finalized",
): Promise<BlockRef> {
  const tag = typeof at === "number" ? quantity(BigInt(at)) : at;
  const block = readBlock(await call("eth_getBlockByNumber", [tag, false]));
  if (block === null) throw new RpcFailure("error", `the endpoint says that it has no block ${at}`);
  if (typeof at === "number" && block.number !== BigInt(at))
    throw malformed("is not the block that was requested");
  return block;
}

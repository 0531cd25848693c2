import type { AnvilServer } from "@quorate/dev/servers";
import { jsonRpc, quantity } from "../json-rpc.ts";

const BLOCK_GAS = 120_000_000n;

/**
 * The usual 30 M gas are full at 1,000 results. When a batch does not fit into a block, Anvil drops
 * a smaller one behind it, and delivery waits until that one is sent again.
 */
export async function enlargeBlocks({ rpcUrl }: AnvilServer): Promise<void> {
  await jsonRpc(rpcUrl, "evm_setBlockGasLimit", [quantity(BLOCK_GAS)]);
}

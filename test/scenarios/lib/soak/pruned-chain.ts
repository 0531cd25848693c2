import { setTimeout as sleep } from "node:timers/promises";
import { type AnvilServer, startAnvil } from "@quorate/dev/servers";
import { jsonRpc } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";

/**
 * Starts a chain that keeps only its newest states, as a full node does. The harness mines the blocks:
 * with a block time of its own, Anvil keeps 1,500 copies of its growing state whatever it is told.
 * @param isHalted while it says so, the chain makes no block
 */
export async function startPrunedChain(
  context: Pick<ScenarioContext, "signal" | "atEnd">,
  { blockMs, statesMax }: { readonly blockMs: number; readonly statesMax: number },
  isHalted = (): boolean => false,
): Promise<AnvilServer> {
  const anvil = await startAnvil({ statesMax, signal: context.signal });
  const ended = new AbortController();
  context.atEnd(async () => {
    ended.abort();
    await anvil.kill();
  });
  await jsonRpc(anvil.rpcUrl, "evm_setAutomine", [false]);
  void mine(anvil.rpcUrl, blockMs, isHalted, ended.signal);
  return anvil;
}

async function mine(
  rpcUrl: string,
  blockMs: number,
  isHalted: () => boolean,
  signal: AbortSignal,
): Promise<void> {
  // The request fails during an outage.
  while (!signal.aborted)
    await Promise.allSettled([isHalted() || jsonRpc(rpcUrl, "evm_mine", []), sleep(blockMs)]);
}

import { setTimeout as sleep } from "node:timers/promises";
import { startAnvil } from "@quorate/dev/servers";
import type { ChainProfile } from "../../e2e/matrix/profiles/chain-profile.ts";
import { jsonRpc, quantity } from "./json-rpc.ts";

/** More than some endpoints let one read the events of at once. */
const BLOCKS_BEFORE = 64;
/** Deeper than any reorg, which would otherwise take the contract with it. */
const BLOCKS_AFTER_DEPLOYMENT = 8;

export type ProfileBlocks = Awaited<ReturnType<typeof startBlocks>>;

/** Anvil without blocks of its own: they are made here, at the profile's pace and price. */
export async function startBlocks(
  profile: ChainProfile,
  options: Parameters<typeof startAnvil>[0],
) {
  const { blockMs, onDemand = false, baseFeeWei, fundsWei, gasLimit = 60_000_000n } = profile;
  const anvil = await startAnvil(options);
  // One at a time: a block that Anvil mines during a reorg breaks its chain.
  let last: Promise<unknown> = Promise.resolve();
  const rpc = (method: string, ...params: unknown[]) =>
    (last = last.catch(() => {}).then(() => jsonRpc(anvil.rpcUrl, method, params)));
  /** When the block of each height was made, in ms of the monotonic clock. */
  const madeMs = [-Infinity];
  const mine = async (count: number): Promise<void> => {
    for (let made = 0; made < count; made++) {
      await rpc("anvil_setNextBlockBaseFeePerGas", quantity(baseFeeWei));
      await rpc("evm_mine");
      madeMs.push(performance.now());
    }
  };
  await rpc("evm_setAutomine", false);
  await mine(BLOCKS_BEFORE);
  const stopped = new AbortController();
  const making = (async () => {
    for (;;) {
      await sleep(blockMs, undefined, { signal: stopped.signal });
      if (!onDemand || BigInt(Object(await rpc("txpool_status")).pending) > 0n) await mine(1);
    }
  })().catch((error: unknown) => {
    if (!stopped.signal.aborted) throw error;
  });
  return {
    anvil,
    /** The newest block that is so old. */
    head: (ageMs = 0): bigint =>
      BigInt(madeMs.findLastIndex((ms) => ms <= performance.now() - ageMs)),
    /** Once the contract is there: its payers' money and the gas of a block become the profile's. */
    async settle(...payers: readonly string[]): Promise<void> {
      if (fundsWei !== undefined)
        for (const payer of payers) await rpc("anvil_setBalance", payer, quantity(fundsWei));
      await rpc("evm_setBlockGasLimit", quantity(gasLimit));
      await mine(BLOCKS_AFTER_DEPLOYMENT);
    },
    /** The newest blocks are replaced by empty ones. What was in them is lost. */
    async reorg(depth: number): Promise<void> {
      if (depth === 0) return;
      await rpc("anvil_reorg", depth, []);
      madeMs.fill(performance.now(), madeMs.length - depth);
    },
    async stop(): Promise<void> {
      stopped.abort();
      await making.finally(() => anvil.stop());
    },
  };
}

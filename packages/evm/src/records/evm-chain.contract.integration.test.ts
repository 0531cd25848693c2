import type { Chain } from "@quorate/core/ports";
import { chainContract } from "@quorate/testkit";
import { useAnvilWorld } from "../testing/anvil-world.ts";
import { hex } from "../testing/test-world.ts";

const BLOCK_GAS_LIMIT = "0x1c9c380";

const world = await useAnvilWorld();
await world.rpc("evm_setAutomine", false);
const tell = async (...call: Parameters<typeof world.rpc>) => void (await world.rpc(...call));

chainContract("Anvil", async () => {
  const { rpcUrl } = world.anvil;
  // Without records and later charters again for the next test.
  const snapshot = await world.rpc("evm_snapshot");
  const sender = world.connect();
  // The same node twice: two endpoints that agree. Sends go to one of them: of two to one node
  // the second may be told first, and that the transaction is known already.
  const reader = world.connect({ rpcUrls: [rpcUrl, `${rpcUrl}/?again`] });
  const chain: Chain = {
    ...reader,
    send: (raw, options) => sender.send(raw, options),
    stop: async () => void (await Promise.all([reader.stop(), sender.stop()])),
  };
  await chain.start();
  return {
    chain,
    cluster: world.cluster,
    signer: world.submitter,
    mine: (count) => tell("anvil_mine", hex(count)),
    setBlockGasLimit: (gas) => tell("evm_setBlockGasLimit", hex(gas)),
    reorg: (depth) => tell("anvil_reorg", depth, []),
    pass: (seconds) => tell("evm_increaseTime", seconds),
    close: async () => {
      await chain.stop();
      await world.rpc("anvil_dropAllTransactions");
      await world.rpc("evm_revert", snapshot);
      await world.rpc("evm_setBlockGasLimit", BLOCK_GAS_LIMIT);
      // Anvil goes back to the old blocks, but not to their base fee.
      await world.rpc("anvil_mine", "0x1");
    },
  };
});

import { parseEvmAddress, unwrap } from "@quorate/core";
import { testCluster } from "../builders.ts";
import { CHAIN_CLUSTER, chainContract } from "../contracts/chain.contract.ts";
import { MemoryChain, memoryChainSigner } from "./memory-chain.ts";
import { SimClock } from "../sim-clock.ts";

const ADDRESS = unwrap(parseEvmAddress(`0x${"aa".repeat(20)}`));

chainContract("memory", async () => {
  const cluster = testCluster(CHAIN_CLUSTER);
  const clock = new SimClock();
  const chain = new MemoryChain({ cluster }, { clock });
  chain.fund(ADDRESS, 10n ** 20n);
  await chain.start();
  return {
    chain,
    cluster,
    signer: memoryChainSigner(ADDRESS),
    mine: async (count) => chain.mine(count),
    setBlockGasLimit: async (gas) => {
      chain.terms.blockGasLimit = gas;
    },
    reorg: async (depth) => chain.reorg(depth),
    pass: (seconds) => clock.advance(seconds * 1_000),
    close: () => chain.stop(),
  };
});

import type { LocalServers } from "@quorate/dev/cluster";
import type { EtcdCluster } from "@quorate/dev/servers";
import { startChain } from "../bridge/own-chains.ts";
import type { ScenarioContext } from "../scenario.ts";
import type { PostgresPair } from "./postgres-pair.ts";

/** Servers that a scenario changes for good, with a new chain. The checker follows a promotion. */
export async function ownServers(
  context: ScenarioContext,
  etcd: EtcdCluster,
  pair: PostgresPair,
): Promise<LocalServers> {
  return {
    order: "etcd",
    etcd,
    get postgres() {
      return pair.current;
    },
    anvil: await startChain(context, "anvil", { blockTimeSeconds: 1 }),
    // Each of them ends with the scenario.
    stop: async () => {},
  };
}

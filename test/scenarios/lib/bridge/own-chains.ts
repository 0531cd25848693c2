// Chains and clusters for scenarios that move the chains' clocks, and so can't share the run's chain.

import { join } from "node:path";
import { type AnvilServer, startAnvil } from "@quorate/dev/servers";
import { type Cluster, withChain } from "../cluster/cluster.ts";
import type { ScenarioContext } from "../scenario.ts";

export async function startChain(
  context: ScenarioContext,
  name: string,
  options: object,
): Promise<AnvilServer> {
  const logFile = join(context.directory, `${name}.log`);
  const anvil = await startAnvil({ ...options, logFile, signal: context.signal });
  context.atEnd(() => anvil.stop());
  return anvil;
}

/** All trustees but one make up the threshold. */
export async function startCluster(
  context: ScenarioContext,
  chain: AnvilServer,
  trustees = 5,
): Promise<Cluster> {
  return await context.cluster({
    servers: withChain(await context.servers(), chain),
    trustees,
    threshold: trustees - 1,
    valueBits: 256,
    confirmations: 1,
    protocol: { settleMs: 200 },
    stepsDirectory: null,
  });
}

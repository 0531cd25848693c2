import { createNodeClient, type NodeStatus } from "@quorate/api";
import { GuardReader } from "@quorate/bridge/chain";
import { AgreedChain } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import type { NodeSettings } from "@quorate/platform/settings";
import { accessTo } from "../shell/clients.ts";
import { type ListedGuard } from "../shell/context.ts";
import { CliError } from "../shell/failure.ts";
import { peekConfig, urlIn } from "../shell/find-tokens.ts";

/**
 * Timeout in ms. It is short, because the list is only advisory, and must not delay an urgent
 * charter change.
 */
const TIMEOUT_MS = 5_000;

type Cluster = Pick<NodeSettings, "clusterId" | "chain">;

/**
 * Asks the node of a configuration for its guards, and the chain for their guardians.
 * @throws if the node does not answer
 */
export async function readListedGuards(
  configFile: string,
  { clusterId, chain }: Cluster,
): Promise<readonly ListedGuard[]> {
  const env = { ...process.env, QUORATE_CONFIG: configFile };
  const url = urlIn("node", peekConfig(configFile) ?? {}, env);
  if (url === undefined) throw new CliError(`${configFile} names no node's API`);
  const node = createNodeClient(accessTo("node", url, env));
  const status = await node.status({ signal: AbortSignal.timeout(TIMEOUT_MS) });
  if (status.clusterId !== clusterId) throw new CliError(`${url} is a node of another cluster`);

  const { rpcUrls, chainId } = chain;
  const endpoints = { rpcUrls, chainId, timeoutMs: TIMEOUT_MS };
  const agreed = new AgreedChain(endpoints, toolDependencies(), "majority");
  const read = agreed.contractReader({ signal: AbortSignal.timeout(TIMEOUT_MS) });
  const guards = status.guards.filter((guard) => guard.chainId === chainId);
  return await Promise.all(
    guards.map(async (guard) => {
      const reader = new GuardReader(guard.address, (_method, params) =>
        read(...(params as Parameters<typeof read>)),
      );
      const guardians = await reader.guardianAddresses().catch(() => null);
      const formerReports = guard.formerGuardians ?? [];
      return { address: guard.address, guardians, reports: reportsOf(guard), formerReports };
    }),
  );
}

function reportsOf({ watches }: NonNullable<NodeStatus["guards"]>[number]): ListedGuard["reports"] {
  return watches.flatMap(({ nodeId, report }) =>
    report?.guardian ? { nodeId, guardian: report.guardian } : [],
  );
}

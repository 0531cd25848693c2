import { join, resolve } from "node:path";
import { withCluster } from "../cluster-access.ts";
import { COMMAND } from "../command-name.ts";
import {
  findProposal,
  reportSigned,
  showProposal,
  signProposal,
} from "../commands/trustee/approval.ts";
import { CliError, EXIT } from "../failure.ts";
import type { Terminal } from "../terminal.ts";
import type { DevTarget } from "./down.ts";
import { runningState } from "./state.ts";

/** Approves a proposal with the keys of as many trustees as it needs: a local cluster has them all in one place. */
export async function devApprove(
  hash: string,
  options: DevTarget,
  terminal: Terminal,
): Promise<number> {
  const directory = resolve(options.dir);
  const summary = (await runningState(directory))?.summary ?? null;
  if (summary === null)
    throw new CliError(`no cluster runs in ${directory}; start one with: ${COMMAND} dev up`);
  const fileOf = (nodeId: string, name: string): string =>
    join(summary.directory, "cluster", nodeId, name);
  const config = fileOf(summary.nodes[0]?.nodeId ?? "", "node.json");
  return await withCluster({ config }, terminal, async (cluster) => {
    for (const { nodeId } of cluster.config.set.trustees) {
      const trustee = { ...cluster, evmKeyFile: fileOf(nodeId, "evm.key") };
      const proposal = await findProposal(hash, cluster);
      const signed = await signProposal(proposal, {}, terminal, trustee);
      if (signed.block === null) continue;
      showProposal(signed.charter, options, terminal, trustee);
      reportSigned(signed, options, terminal, trustee);
      return EXIT.ok;
    }
    throw new CliError(`the keys in ${directory} are too few for charter ${hash}`);
  });
}

import { listenProblem } from "@quorate/dev/servers";
import { BASE_PORT_DEFAULT, portsFrom } from "@quorate/founding";
import { CliError } from "../../shell/failure.ts";

/** The value of `--base-port` that asks for free ports. */
export const ANY_PORTS = 0;

export interface ChosenPorts {
  /** Absent if the cluster should pick any free ports. */
  readonly ports?: ReturnType<typeof portsFrom>;
  readonly warnings: readonly string[];
}

/**
 * Chooses the ports of a new cluster's nodes and submitter.
 * @throws CliError if a port of an explicit `--base-port` is in use
 */
export async function choosePorts(
  basePort: number | undefined,
  trustees: number,
): Promise<ChosenPorts> {
  if (basePort === ANY_PORTS) return { warnings: [] };
  const ports = portsFrom(basePort ?? BASE_PORT_DEFAULT, trustees);
  const all = [ports.submitterApi, ...ports.nodes.flatMap((node) => [node.network, node.api])];
  const problems = await Promise.all(all.map((port) => listenProblem(port)));
  const taken = all.filter((_, i) => problems[i] !== null).join(", ");
  if (taken === "") return { ports, warnings: [] };
  if (basePort !== undefined)
    throw new CliError(
      `these ports of --base-port ${basePort} are in use: ${taken}. Choose another, or 0 for free ones`,
    );
  return {
    warnings: [
      `the usual ports are taken (${taken}), so this cluster has others: use the URLs that it prints, or choose with --base-port`,
    ],
  };
}

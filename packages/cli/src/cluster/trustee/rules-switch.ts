import { quorumSizeOf } from "@quorate/bft-mode/consensus";
import type { Charter } from "@quorate/core";
import { CliError } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";
import type { ClusterAccess } from "../access/cluster-access.ts";
import {
  isBlocking,
  leaveOut,
  processTable,
  readProcesses,
  refuseUnknownNames,
} from "../access/processes.ts";

/**
 * Checks that all processes are ready before a trustee signs a charter that raises the rules
 * version. A process stops at a charter whose rules it does not understand, and no later charter
 * can lower the version.
 * @param without the processes not to wait for
 * @throws CliError if a process is not ready
 */
export async function checkRulesSwitch(
  next: Charter,
  without: readonly string[],
  out: Output,
  cluster: ClusterAccess,
): Promise<void> {
  const { rules, trustees } = cluster.config.set;
  const { version } = next.rules;
  // A restart may raise the version to 2 without a check: only nodes that support version 2 can be
  // halted for one.
  if (version <= rules.version || (next.restart !== undefined && version === 2)) return;
  const found = await readProcesses(cluster, "rules", version);
  refuseUnknownNames(found, without);
  const processes = leaveOut(found, without);
  out.note(processTable(processes));
  const refusal = `nothing is signed, and the rules stay at version ${rules.version}`;
  const blocking = processes.filter(isBlocking).map(({ name }) => name);
  if (blocking.length > 0)
    throw new CliError(
      `${refusal}: start this release on ${blocking.join(", ")}, or leave a process out with --without NAME`,
    );
  const unready = processes.filter(({ understands }) => (understands ?? 0) < version);
  const needed = quorumSizeOf(trustees.length);
  const names = unready.map(({ name }) => name);
  if (cluster.etcd === undefined && trustees.length - unready.length < needed)
    throw new CliError(
      `${refusal}: the log needs ${needed} trustees, and would stop without ${names.join(", ")}`,
    );
  for (const name of names) out.warn(`${name} must stay stopped until it has this release`);
}

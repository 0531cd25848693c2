import { DATA_VERSIONS, RULES_VERSION } from "@quorate/core";
import { fillOpenIndex } from "@quorate/engine";
import type { EtcdTallyStore } from "@quorate/etcd-mode/etcd-store";
import { systemClock } from "@quorate/platform/telemetry";
import { command, flag, repeated, toggle } from "../../shell/command.ts";
import { EXIT, usageError } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";
import { type ClusterAccess, withCluster } from "../access/cluster-access.ts";
import {
  isBlocking,
  leaveOut,
  processTable,
  readProcesses,
  refuseUnknownNames,
} from "./processes.ts";

const PROGRESS_EVERY_IDS = 50_000;

interface UpgradeRequest {
  readonly dryRun: boolean | undefined;
  readonly without: readonly string[];
}

export const upgradeCluster = command({
  about: "switch etcd to this release's data version, once every process understands it",
  inputs: {
    config: flag("-c, --config <file>", "the submitter's configuration"),
    dryRun: toggle("--dry-run", "show which processes are ready, and change nothing"),
    without: repeated("--without <name>", "do not wait for this process; may be repeated"),
  },
  examples: [
    "quorate cluster upgrade --config submitter.json --dry-run",
    "quorate cluster upgrade --config submitter.json --without trustee-5",
  ],
  notes:
    "The cluster keeps running, and the command is idempotent. Afterwards no node may be rolled back.\nExit code 1: a process is not ready, and nothing was switched.",
  run: ({ config, ...request }, out) =>
    withCluster(config, out, (cluster) => upgradeAction(request, out, cluster)),
});

/**
 * Raises the version of the cluster's data in etcd, unless an offline or outdated process blocks
 * the upgrade.
 * @returns the exit code
 */
export async function upgradeAction(
  { dryRun, without }: UpgradeRequest,
  out: Output,
  cluster: ClusterAccess,
): Promise<number> {
  const { etcd, config } = cluster;
  if (etcd === undefined) {
    out.answer(
      { outcome: "current", from: null, to: null, processes: [] },
      "this cluster has no etcd, so there is nothing to switch: upgrade each node",
    );
    if (config.set.rules.version < RULES_VERSION)
      out.note(
        `Then raise the rules version: quorate trustee rules --rules-version ${RULES_VERSION}`,
      );
    return EXIT.ok;
  }
  const from = config.dataVersion ?? DATA_VERSIONS.oldest;
  const to = DATA_VERSIONS.newest;
  const found = await readProcesses(cluster, "data", to);
  refuseUnknownNames(found, without);
  let processes = leaveOut(found, without);
  const report = (outcome: "current" | "blocked" | "ready" | "upgraded", verdict: string): void =>
    out.answer({ outcome, from, to, processes }, `${processTable(processes)}\n\n${verdict}`);
  const reportBlocked = (): number => {
    const blocking = processes.filter(isBlocking).map(({ name }) => name);
    const remedy = `start this release on ${blocking.join(", ")}, or leave a process out with --without NAME`;
    report("blocked", `etcd stays at data version ${from}: ${remedy}`);
    return EXIT.failed;
  };

  if (from === to) {
    for (const { name, state } of processes)
      if (state === "outdated") out.warn(`${name} runs an older release: upgrade it now`);
    report("current", `etcd has data version ${to} already`);
    return EXIT.ok;
  }
  if (!(await etcd.mayRaiseDataVersion())) {
    const problem =
      "this etcd user may not switch the cluster: give --config the submitter's configuration";
    if (!dryRun) throw usageError(problem);
    out.warn(problem);
  }
  if (processes.some(isBlocking)) return reportBlocked();
  for (const { name, state } of processes)
    if (state === "left-out") out.warn(`${name} must stay stopped until it has this release`);
  out.warn(
    "afterwards, programs that read votes from etcd or vote_history.proof, or a result's decision from etcd, must change: see archive/upgrades.md#what-differs-from-010",
  );
  if (dryRun) {
    report("ready", `etcd can go from data version ${from} to ${to}; nothing was changed`);
    return EXIT.ok;
  }
  // Index first and raise the data version last, so that an interrupted upgrade enables nothing.
  await indexOpenIds(etcd, out);
  // Check the processes again: indexing can take minutes, and a trustee may have downgraded
  // meanwhile.
  processes = leaveOut(await readProcesses(cluster, "data", to), without);
  if (processes.some(isBlocking)) return reportBlocked();
  await etcd.raiseDataVersion(to);
  report("upgraded", `etcd went from data version ${from} to ${to}`);
  return EXIT.ok;
}

async function indexOpenIds(store: EtcdTallyStore, out: Output): Promise<void> {
  out.note("indexing the open ids…");
  let reported = 0;
  const onProgress = (scanned: number): void => {
    if (scanned - reported < PROGRESS_EVERY_IDS) return;
    reported = scanned;
    out.note(`read ${scanned} ids`);
  };
  const { scanned, open } = await fillOpenIndex({ store, clock: systemClock(), onProgress }, {});
  out.note(`${open} of ${scanned} ids are open`);
}

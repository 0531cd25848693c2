import { DATA_VERSIONS } from "@quorate/core";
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
  type Process,
  processTable,
  readProcesses,
  refuseUnknownNames,
} from "../access/processes.ts";
import { type UpgradeRequest, upgradeRules } from "./upgrade-rules.ts";

const PROGRESS_EVERY_IDS = 50_000;

/** What `cluster upgrade` has done about etcd's data version. BFT mode has none. */
interface DataReport {
  readonly outcome: "current" | "blocked" | "ready" | "upgraded";
  readonly from: number | null;
  readonly to: number | null;
  readonly processes: readonly Process[];
}

export const upgradeCluster = command({
  about: "switch to this release's data and rules versions, once every process understands them",
  inputs: {
    config: flag("-c, --config <file>", "the submitter's configuration, or in BFT mode a node's"),
    dryRun: toggle("--dry-run", "show which processes are ready, and change nothing"),
    without: repeated("--without <name>", "do not wait for this process; may be repeated"),
  },
  examples: [
    "quorate cluster upgrade --config submitter.json --dry-run",
    "quorate cluster upgrade --config submitter.json --without trustee-5",
  ],
  notes:
    "The cluster keeps running, and the command is idempotent. New rules need a charter, which it proposes,\nand signs if it has a trustee's key. Afterwards no node may be rolled back.\nExit code 1: a process is not ready.",
  run: ({ config, ...request }, out) =>
    withCluster(config, out, (cluster) => upgradeAction(request, out, cluster)),
});

/**
 * Raises the version of the cluster's data in etcd, and then proposes the newest rules version. An
 * offline or outdated process blocks both.
 * @returns the exit code
 */
export async function upgradeAction(
  request: UpgradeRequest,
  out: Output,
  cluster: ClusterAccess,
): Promise<number> {
  const data = await upgradeData(request, out, cluster);
  const rules = data.outcome === "blocked" ? null : await upgradeRules(request, out, cluster);
  out.answer({ ...data, rules }, null);
  return rules === null || rules.outcome === "blocked" ? EXIT.failed : EXIT.ok;
}

async function upgradeData(
  { dryRun, without }: UpgradeRequest,
  out: Output,
  cluster: ClusterAccess,
): Promise<DataReport> {
  const { etcd, config } = cluster;
  if (etcd === undefined) return { outcome: "current", from: null, to: null, processes: [] };
  const from = config.dataVersion ?? DATA_VERSIONS.oldest;
  const to = DATA_VERSIONS.newest;
  const found = await readProcesses(cluster, "data", to);
  refuseUnknownNames(found, without);
  let processes = leaveOut(found, without);
  const report = (outcome: DataReport["outcome"], verdict: string): DataReport => {
    if (!out.json) out.data(`${processTable(processes)}\n\n${verdict}`);
    return { outcome, from, to, processes };
  };
  const reportBlocked = (): DataReport => {
    const blocking = processes.filter(isBlocking).map(({ name }) => name);
    const remedy = `start this release on ${blocking.join(", ")}, or leave a process out with --without NAME`;
    return report("blocked", `etcd stays at data version ${from}: ${remedy}`);
  };

  if (from === to) {
    for (const { name, state } of processes)
      if (state === "outdated") out.warn(`${name} runs an older release: upgrade it now`);
    return report("current", `etcd has data version ${to} already`);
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
  if (dryRun)
    return report("ready", `etcd can go from data version ${from} to ${to}; nothing was changed`);
  // Index first and raise the data version last, so that an interrupted upgrade enables nothing.
  await indexOpenIds(etcd, out);
  // Check the processes again: indexing can take minutes, and a trustee may have downgraded
  // meanwhile.
  processes = leaveOut(await readProcesses(cluster, "data", to), without);
  if (processes.some(isBlocking)) return reportBlocked();
  await etcd.raiseDataVersion(to);
  return report("upgraded", `etcd went from data version ${from} to ${to}`);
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

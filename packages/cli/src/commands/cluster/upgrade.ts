import { DATA_VERSIONS } from "@quorate/core";
import { verifyEd25519 } from "@quorate/crypto-sodium";
import { fillOpenIndex, verifiedFormats } from "@quorate/engine";
import type { EtcdTallyStore } from "@quorate/store-etcd";
import { systemClock } from "@quorate/telemetry";
import { type ClusterAccess, withCluster } from "../../cluster-access.ts";
import { command, flag, repeated, toggle } from "../../command.ts";
import { EXIT, usageError } from "../../failure.ts";
import { table } from "../../render/table.ts";
import type { Output } from "../../terminal.ts";

const PROGRESS_EVERY_IDS = 50_000;

interface UpgradeRequest {
  readonly dryRun: boolean | undefined;
  readonly without: readonly string[];
}

/** A trustee's node or a submitter. Those that are `offline` or `outdated` block the upgrade. */
interface Process {
  readonly name: string;
  readonly kind: "node" | "submitter";
  /** The newest data version that it understands; null while it is offline. */
  readonly understands: number | null;
  readonly state: "ready" | "outdated" | "offline" | "banned" | "left-out";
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
    "The cluster keeps running, and the command is safe to repeat. Afterwards no node may be rolled back.\nExit code 1: a process is not ready, and nothing was switched.",
  run: ({ config, ...request }, out) =>
    withCluster(config, out, (cluster) => upgradeAction(request, out, cluster)),
});

/** @returns the exit code */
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
    return EXIT.ok;
  }
  const from = config.dataVersion ?? DATA_VERSIONS.oldest;
  const to = DATA_VERSIONS.newest;
  const found = await readProcesses(etcd, cluster);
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
      "this user of etcd may not switch the cluster: give --config the submitter's configuration";
    if (!dryRun) throw usageError(problem);
    out.warn(problem);
  }
  if (processes.some(isBlocking)) return reportBlocked();
  for (const { name, state } of processes)
    if (state === "left-out") out.warn(`${name} must stay stopped until it has this release`);
  if (dryRun) {
    report("ready", `etcd can go from data version ${from} to ${to}; nothing was changed`);
    return EXIT.ok;
  }
  // The mark comes last, so an upgrade that is interrupted has switched nothing on.
  await indexOpenIds(etcd, out);
  // That takes minutes in an old cluster, and a trustee may have rolled back meanwhile.
  processes = leaveOut(await readProcesses(etcd, cluster), without);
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

/** Every member of the charter in force, and every running submitter. */
async function readProcesses(
  etcd: EtcdTallyStore,
  { config: { set: charter }, bans }: ClusterAccess,
): Promise<readonly Process[]> {
  const presences = await etcd.readPresence();
  const nodes = charter.trustees.map((trustee): Process => {
    const presence = presences.find(({ peerId }) => peerId === trustee.peerId);
    const formats =
      presence && verifiedFormats(charter.clusterId, trustee, presence, verifyEd25519);
    const understands = formats?.data ?? null;
    const state = bans.has(trustee.peerId) ? "banned" : stateOf(understands);
    return { name: trustee.nodeId, kind: "node", understands, state };
  });
  const submitters = (await etcd.readSubmitters()).map(({ name, formats }): Process => {
    return { name, kind: "submitter", understands: formats.data, state: stateOf(formats.data) };
  });
  return [...nodes, ...submitters];
}

function stateOf(understands: number | null): Process["state"] {
  if (understands === null) return "offline";
  return understands >= DATA_VERSIONS.newest ? "ready" : "outdated";
}

function isBlocking({ state }: Process): boolean {
  return state === "offline" || state === "outdated";
}

function refuseUnknownNames(processes: readonly Process[], names: readonly string[]): void {
  const known = processes.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw usageError(`--without ${unknown} names no process. There are ${known.join(", ")}`);
}

function leaveOut(processes: readonly Process[], names: readonly string[]): readonly Process[] {
  return processes.map((one) =>
    isBlocking(one) && names.includes(one.name) ? { ...one, state: "left-out" } : one,
  );
}

function processTable(processes: readonly Process[]): string {
  const rows = processes.map((one) => [one.name, one.kind, `${one.understands ?? "-"}`, one.state]);
  return table(["NAME", "KIND", "READS UP TO", "STATE"], rows);
}

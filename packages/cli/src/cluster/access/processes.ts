import type { NodeFormats } from "@quorate/core/ports";
import { verifiedFormats } from "@quorate/engine";
import { verifyEd25519 } from "@quorate/platform/crypto";
import { usageError } from "../../shell/failure.ts";
import { table } from "../../shell/table.ts";
import type { ClusterAccess } from "./cluster-access.ts";

// Determines which processes are ready for a new version of etcd's data, or of the rules.

/** A trustee's node or a submitter. An `offline` or `outdated` process blocks the upgrade. */
export interface Process {
  readonly name: string;
  readonly kind: "node" | "submitter";
  /** The newest data or rules version that the process supports. Null if it has announced none. */
  readonly understands: number | null;
  readonly state: "ready" | "outdated" | "offline" | "banned" | "left-out";
}

/** Every member of the charter in force, and every running submitter. */
export async function readProcesses(
  { store, etcd, config: { set: charter }, bans }: ClusterAccess,
  format: keyof NodeFormats,
  version: number,
): Promise<readonly Process[]> {
  const presences = await (etcd ?? store).readPresence();
  const nodes = charter.trustees.map((trustee): Process => {
    const presence = presences.find(({ peerId }) => peerId === trustee.peerId);
    const formats =
      presence && verifiedFormats(charter.clusterId, trustee, presence, verifyEd25519);
    const understands = formats?.[format] ?? null;
    const unbanned = presence === undefined ? "offline" : stateOf(understands, version);
    const state = bans.has(trustee.peerId) ? "banned" : unbanned;
    return { name: trustee.nodeId, kind: "node", understands, state };
  });
  const submitters = ((await etcd?.readSubmitters()) ?? []).map(({ name, formats }): Process => {
    const understands = formats?.[format] ?? null;
    return { name, kind: "submitter", understands, state: stateOf(understands, version) };
  });
  return [...nodes, ...submitters];
}

/** The state of a running process. */
function stateOf(understands: number | null, version: number): Process["state"] {
  return understands !== null && understands >= version ? "ready" : "outdated";
}

export function isBlocking({ state }: Process): boolean {
  return state === "offline" || state === "outdated";
}

export function refuseUnknownNames(processes: readonly Process[], names: readonly string[]): void {
  const known = processes.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw usageError(`--without ${unknown} names no process. There are ${known.join(", ")}`);
}

export function leaveOut(
  processes: readonly Process[],
  names: readonly string[],
): readonly Process[] {
  return processes.map((one) =>
    isBlocking(one) && names.includes(one.name) ? { ...one, state: "left-out" } : one,
  );
}

export function processTable(processes: readonly Process[]): string {
  const rows = processes.map((one) => [one.name, one.kind, `${one.understands ?? "-"}`, one.state]);
  return table(["NAME", "KIND", "READS UP TO", "STATE"], rows);
}

import type { Charter, Committee } from "@quorate/core";
import type { TrusteeSet } from "../evidence/trustee-set.ts";
import type { OldNode } from "../source/configuration.ts";
import type { OldTrustees } from "../source/trustees.ts";

/** Throws if the new cluster's trustees and threshold must not replace the old cluster's. */
export type ThresholdCheck = (next: Committee, before: Committee) => void;

/**
 * How the first charter differs from the old cluster, one sentence per difference. A proven ban is
 * not a difference. The list also reports stored evidence that failed verification.
 */
export function changedTerms(
  charter: Charter,
  { set, proven, failures, unproven }: OldTrustees,
  rules: OldNode["settings"]["protocol"],
): readonly string[] {
  const changes = [...failures];
  const offenders = new Set(proven.map(({ peerId }) => peerId));
  for (const { nodeId, peerId } of set.trustees) {
    const stays = charter.byPeerId.has(peerId);
    if (!stays && !offenders.has(peerId)) changes.push(`${nodeId} is left out`);
    if (stays && unproven.has(peerId))
      changes.push(`the ban of ${nodeId} has no proof, and is lifted`);
  }
  for (const peerId of charter.precharter?.banned ?? [])
    if (!offenders.has(peerId))
      changes.push(`${peerId} is banned, and your sources hold no proof against it`);
  const before = { clusterId: set.clusterId, threshold: set.threshold, ...rules };
  const after = { ...charter, ...charter.rules };
  for (const name of ["clusterId", "threshold", "policy", "settleMs", "deadlineMs"] as const)
    if (before[name] !== after[name])
      changes.push(`${name} changes from ${before[name]} to ${after[name]}`);
  if (charter.valueBits === 256) changes.push("values get 256 bits");
  return changes;
}

/**
 * Lists the differences between the trustee set in etcd and a set that this trustee trusts, in one
 * sentence each.
 */
export function changedTrustees(set: TrusteeSet, trusted?: TrusteeSet): readonly string[] {
  const membersOf = ({ trustees }: TrusteeSet) =>
    new Set(trustees.map(({ nodeId, peerId }) => `${nodeId} (${peerId})`));
  const members = membersOf(set);
  if (trusted === undefined)
    return [
      `only etcd or its backup says that the threshold was ${set.threshold}, and that the trustees were ${[...members].join(", ")}: give your own cluster.json with --cluster, or ask each trustee`,
    ];
  const known = membersOf(trusted);
  const changes = [
    ...[...members.difference(known)].map((one) => `${one} is not in your cluster file`),
    ...[...known.difference(members)].map((one) => `${one} is only in your cluster file`),
  ];
  if (set.threshold !== trusted.threshold)
    changes.push(
      `the old threshold is ${set.threshold} in etcd, and ${trusted.threshold} in your cluster file`,
    );
  return changes;
}

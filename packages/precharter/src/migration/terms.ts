import type { Charter } from "@quorate/core";
import type { OldNode } from "../source/configuration.ts";
import type { OldTrustees } from "../source/trustees.ts";

/** How the first charter differs from the old cluster, a sentence each. A proven ban is no difference. */
export function changedTerms(
  charter: Charter,
  { set, proven, unproven }: OldTrustees,
  rules: OldNode["settings"]["protocol"],
): readonly string[] {
  const changes: string[] = [];
  const offenders = new Set(proven.map(({ peerId }) => peerId));
  for (const { nodeId, peerId } of set.trustees) {
    const stays = charter.byPeerId.has(peerId);
    if (!stays && !offenders.has(peerId)) changes.push(`${nodeId} is left out`);
    if (stays && unproven.has(peerId)) changes.push(`the ban of ${nodeId} has no proof, and ends`);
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

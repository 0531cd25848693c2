// The order of a trustee's entries in cluster.json. In BFT mode several members write that file, each
// from what it knows. So a file's own date does not show that its entries are the latest.

import { type Card, type Charter, peerIdOf } from "@quorate/core";
import type { ClusterMember } from "@quorate/platform/files/cluster-file";

type Keys = Pick<ClusterMember, "publicKey" | "evmAddress">;

export function memberOf({ trustee, address, issuedAt }: Card): ClusterMember {
  const { nodeId, publicKey, evmAddress } = trustee;
  return { nodeId, publicKey, evmAddress, address, asOf: issuedAt, box: null };
}

export const hasSameKeys = (one: Keys, other: Keys): boolean =>
  one.evmAddress === other.evmAddress && peerIdOf(one.publicKey) === peerIdOf(other.publicKey);

/** Whether two entries of a trustee differ at most in their dates and boxes. */
export const isSameEntry = (one: ClusterMember, other: ClusterMember): boolean =>
  hasSameKeys(one, other) && one.address === other.address;

/**
 * Whether an entry is known to be earlier than another of the same trustee. An entry without a date
 * precedes all that have one. Among those, a founder's first keys precede any others.
 */
export function isEarlierEntry(one: ClusterMember, other: ClusterMember, first: Charter): boolean {
  if (other.asOf !== undefined) return one.asOf === undefined || one.asOf < other.asOf;
  const founder = first.byNodeId.get(one.nodeId);
  if (one.asOf !== undefined || founder === undefined) return false;
  return hasSameKeys(one, founder) && !hasSameKeys(other, founder);
}

/** Each trustee's latest entry. If the order of two is not known, the later in the list counts. */
export function latestMembers(
  entries: readonly ClusterMember[],
  first: Charter,
): readonly ClusterMember[] {
  const latest = new Map<string, ClusterMember>();
  for (const entry of entries) {
    const known = latest.get(entry.nodeId);
    if (known === undefined || !isEarlierEntry(entry, known, first))
      latest.set(entry.nodeId, entry);
  }
  return [...latest.values()];
}

export const dateOf = (date: Date | null | undefined): string => date?.toISOString() ?? "no date";

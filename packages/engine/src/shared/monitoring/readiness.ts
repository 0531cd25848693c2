import type { EvmAddress, NodeId, PeerId } from "@quorate/core";
import type { Check } from "@quorate/ports";
import { checkOf } from "@quorate/runtime";
import { describeMembership, type Membership } from "./membership.ts";

export { type Check, checkOf };

/** What a node says of itself as fit for work. */
export const NODE_CHECKS = [
  "etcd",
  "log",
  "delivery",
  "peers",
  "membership",
  "charter",
  "standing",
  "load",
  "disk",
  "EVM signer",
  "records",
  "unjudged records",
  "jobs",
] as const;

/** What a node knows of itself. */
export interface NodeState {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  /** The account whose key it signs outcomes with. */
  readonly evmAddress: EvmAddress;
  readonly membership: Membership;
  readonly subscribers: readonly PeerId[];
  readonly isBanned: boolean;
  /** Null while all is well. */
  readonly charterProblem: string | null;
  readonly loadProblem: string | null;
  readonly diskProblem: string | null;
  /** Absent unless the EVM key is in a remote signer. */
  readonly signerProblem?: string | null;
}

type NodeCheck = Check & { readonly name: (typeof NODE_CHECKS)[number] };

/** Why a node is, or is not, fit for work. Its ordering adds checks of its own. */
export function readinessOf(node: NodeState): readonly NodeCheck[] {
  const { set } = node.membership;
  const connected = node.subscribers.filter((peer) => set.byPeerId.has(peer)).length;
  const needed = set.threshold - 1;
  const member = set.byPeerId.get(node.peerId);
  const hasItsKey = member === undefined || member.evmAddress === node.evmAddress;
  return [
    {
      name: "peers",
      ok: connected >= needed,
      detail: `${connected} other trustees connected, ${needed} needed for the threshold`,
    },
    {
      name: "membership",
      ok: member?.nodeId === node.nodeId && hasItsKey,
      detail: hasItsKey
        ? describeMembership(node.nodeId, node.peerId, node.membership)
        : `evmKeyFile holds the key of ${node.evmAddress}, but charter ${set.epoch} names ${member.evmAddress} for ${member.nodeId}: set evmKeyFile to that account's key, or evmSigner if you use it`,
    },
    checkOf("charter", node.charterProblem, `charter ${set.epoch} is in force`),
    checkOf("standing", node.isBanned ? "this node is banned" : null, "not banned"),
    {
      ...checkOf("load", node.loadProblem, "it takes every vote"),
      // No other node can cast this trustee's votes. Out of a balancer it would miss the open ids too.
      advisory: true,
    },
    { ...checkOf("disk", node.diskProblem, "the journals have room"), advisory: true },
    // Advisory, because votes do not need that key.
    ...(node.signerProblem === undefined
      ? []
      : [{ ...checkOf("EVM signer", node.signerProblem, "it signs"), advisory: true }]),
  ];
}

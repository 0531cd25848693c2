import type { EvmAddress, NodeId, PeerId } from "@quorate/core";
import type { Check, CheckKind } from "@quorate/core/ports";
import { checkOf } from "@quorate/core/runtime";
import { describeMembership, type Membership } from "./membership.ts";

export { type Check, checkOf };

/** The names of a node's main readiness checks. Some components add others, such as `ledger`. */
export const NODE_CHECKS = [
  "etcd",
  "log",
  "delivery",
  "peers",
  "pre-votes",
  "membership",
  "charter",
  "standing",
  "load",
  "disk",
  "stale journal",
  "second process",
  "EVM signer",
  "records",
  "unjudged records",
  "jobs",
] as const;

/** The state from which a node's readiness is computed. */
export interface NodeState {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  /** The EVM account with which the node signs results and aborts. */
  readonly evmAddress: EvmAddress;
  readonly membership: Membership;
  readonly subscribers: readonly PeerId[];
  readonly isBanned: boolean;
  /** Each problem is null while that check passes. */
  readonly charterProblem: string | null;
  readonly loadProblem: string | null;
  readonly diskProblem: string | null;
  /** Proof that this trustee's keys have signed something that its journals lack. */
  readonly staleMark: string | null;
  /** Describes another process that has recently started with this trustee's keys. */
  readonly secondProcess: string | null;
  /** What each trustee does wrong in the exchange of pre-votes. */
  readonly preVoteFaults: ReadonlyMap<NodeId, string>;
  /** Absent unless the EVM key is in a remote signer. */
  readonly signerProblem?: string | null;
}

/** The checks that both ordering modes share. */
const CHECKS = {
  peers: { name: "peers", alert: "NetworkPartitionSuspected" },
  // Advisory, because the fault is another node's.
  preVotes: { name: "pre-votes", alert: "PreVotesFaulty", advisory: true },
  membership: { name: "membership", alert: "ProcessUnhealthy" },
  charter: { name: "charter", alert: "ProcessUnhealthy" },
  standing: { name: "standing", alert: "TrusteeBanned" },
  // Advisory, because no other node can cast this trustee's votes. If a load balancer removed the
  // node, it would miss votes on open ids too.
  load: { name: "load", alert: "NodeOverloaded", advisory: true },
  disk: { name: "disk", alert: "DiskNearlyFull", advisory: true },
  // These two are advisory, because a load balancer that removed the node would not stop it from
  // signing.
  staleJournal: { name: "stale journal", alert: "JournalStale", advisory: true, critical: true },
  secondProcess: {
    name: "second process",
    alert: "ProcessUnhealthy",
    remedyCode: "second-process",
    advisory: true,
  },
  // Advisory, because votes do not need the EVM key.
  signer: {
    name: "EVM signer",
    alert: "ProcessUnhealthy",
    remedyCode: "signer-fails",
    advisory: true,
  },
} as const satisfies Record<string, CheckKind & { name: (typeof NODE_CHECKS)[number] }>;

/** Computes the readiness checks that both ordering modes share. Each mode adds its own. */
export function readinessOf(node: NodeState): readonly Check[] {
  const { set } = node.membership;
  const connected = node.subscribers.filter((peer) => set.byPeerId.has(peer)).length;
  const needed = set.threshold - 1;
  const member = set.byPeerId.get(node.peerId);
  const hasItsKey = member === undefined || member.evmAddress === node.evmAddress;
  const isDisconnected = node.isBanned && connected < needed;
  const cause = isDisconnected ? ": they disconnect this node, because it is banned" : "";
  const faults = Array.from(node.preVoteFaults, ([nodeId, fault]) => `${nodeId} ${fault}`);
  return [
    {
      ...CHECKS.peers,
      ok: connected >= needed,
      detail: `${connected} other trustees connected, ${needed} needed for the threshold${cause}`,
    },
    {
      ...CHECKS.membership,
      ok: member?.nodeId === node.nodeId && hasItsKey,
      detail: hasItsKey
        ? describeMembership(node.nodeId, node.peerId, node.membership)
        : `evmKeyFile holds the key of ${node.evmAddress}, but charter ${set.epoch} names ${member.evmAddress} for ${member.nodeId}: set evmKeyFile to that account's key, or evmSigner if you use it`,
    },
    checkOf(CHECKS.charter, node.charterProblem, `charter ${set.epoch} is in force`),
    checkOf(CHECKS.standing, node.isBanned ? "this node is banned" : null, "not banned"),
    checkOf(CHECKS.load, node.loadProblem, "it accepts all votes"),
    checkOf(CHECKS.disk, node.diskProblem, "the journals have room"),
    ...(faults.length > 0 ? [checkOf(CHECKS.preVotes, faults.join("; "), "")] : []),
    ...(node.staleMark ? [checkOf(CHECKS.staleJournal, node.staleMark, "")] : []),
    ...(node.secondProcess ? [checkOf(CHECKS.secondProcess, node.secondProcess, "")] : []),
    ...(node.signerProblem === undefined
      ? []
      : [checkOf(CHECKS.signer, node.signerProblem, "it signs")]),
  ];
}

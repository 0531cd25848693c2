import type { PeerId } from "@quorate/core";
import type { LogStatus } from "@quorate/core/ports";
import { quorumSizeOf } from "../../consensus/messages.ts";
import type { Replica } from "../../consensus/state.ts";
import { leaderOf } from "../../consensus/transition.ts";
import type { PeerNetwork } from "../peers/peer-network.ts";
import type { ReplicatedTally } from "../replicated/tally.ts";

/**
 * Whether this node is up to date: a quorum of trustees with intact journals, including this one,
 * is not ahead of it. It then has every block that t honest trustees have acted on.
 * @param hasHeard whether a peer's reported height is fresh
 */
export function isInStep(
  { self, standing, height, peers }: Replica,
  committee: readonly PeerId[],
  hasHeard: (peer: PeerId) => boolean,
): boolean {
  const level = committee.filter((member) => {
    if (member === self) return standing === "signing";
    const peer = peers.get(member);
    return peer !== undefined && hasHeard(member) && peer.rejoin === null && peer.height <= height;
  });
  return level.length >= quorumSizeOf(committee.length);
}

/**
 * The consensus log's status for the API.
 * @param nowMs the current time on the monotonic clock
 */
export function logStatus(
  replica: Replica,
  tally: ReplicatedTally,
  network: PeerNetwork,
  nowMs: number,
): Omit<LogStatus, "hasDiverged" | "snapshotHeight" | "signing" | "undelivered"> {
  const { self, peers, height, round, activeMs } = replica;
  const { committee, witnesses } = tally;
  // Measure how far this node is behind by the height that f + 1 members report, because a single
  // peer can claim any height.
  const leads = committee
    .map((member) => (peers.get(member)?.height ?? 0) - height)
    .sort((a, b) => b - a);
  return {
    height: tally.head.height,
    round,
    leader: tally.nameOf(leaderOf(committee, height, round) ?? self),
    connected: committee.filter((peer) => peer === self || network.isConnected(peer)).length,
    needed: quorumSizeOf(committee.length),
    behind: Math.max(0, leads[witnesses - 1] ?? 0),
    waitMs: Math.max(0, Math.round(nowMs - (activeMs ?? nowMs))),
  };
}

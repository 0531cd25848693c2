import type { PeerId } from "@quorate/core";
import type { Replica } from "../../consensus/state.ts";
import type { PeerNetwork } from "../peers/peer-network.ts";
import type { ReplicatedTally } from "../replicated/tally.ts";
import { logStatus } from "./log-status.ts";

export interface LogState {
  readonly replica: Replica;
  readonly tally: ReplicatedTally;
  readonly network: PeerNetwork;
  /** Why the node may not vote yet. Null if it may. */
  readonly voteWait: string | null;
  /** Connected trustees that are halted, or have lost their journal. */
  readonly unable: readonly PeerId[];
  /** The current time on the monotonic clock. */
  readonly nowMs: number;
}

export interface LogProblem {
  readonly text: string;
  /** Set if the node only needs time. The other trustees may have a quorum meanwhile. */
  readonly diagnosis?: "catching-up";
}

export const catchingUp = (text: string): LogProblem => ({ text, diagnosis: "catching-up" });

/** Why a node can't take part in the consensus log, for its operator. Null if it can. */
export function logProblem(state: LogState): LogProblem | null {
  const { replica, tally, network, voteWait, unable, nowMs } = state;
  const { self, height, standing } = replica;
  const { committee } = tally;
  const { connected, needed, behind, round, waitMs } = logStatus(replica, tally, network, nowMs);
  if (connected < needed) {
    const away = committee.filter((peer) => peer !== self && !network.isConnected(peer));
    return {
      text: `${needed} trustees are needed, and only ${connected} connected. Missing: ${away.map((peer) => tally.nameOf(peer)).join(", ")}`,
    };
  }
  if (behind > 50) return catchingUp(`this node is catching up, and lacks ${behind} blocks`);
  if (!committee.includes(self))
    return { text: "this node follows the log, but is not among the trustees that sign it" };
  const hasQuorum = connected - unable.length >= needed;
  if (standing === "asking") {
    const text = "this node is asking the other trustees what it has signed before";
    return hasQuorum ? catchingUp(text) : { text };
  }
  const lost = height === 1 ? "it lacks a journal, or blocks/new" : "its journal is lost";
  if (standing === "rejoining")
    return {
      text: `${lost}, and ${needed} others must let it rejoin. If fewer can, the log needs "quorate log restart"`,
    };
  if (!hasQuorum)
    return {
      text: `${needed} trustees are needed, and only ${connected - unable.length} can sign. Halted or rejoining: ${unable.map((peer) => tally.nameOf(peer)).join(", ")}`,
    };
  if (voteWait !== null) return catchingUp(voteWait);
  const waitS = Math.round(waitMs / 1_000);
  return waitS < 10
    ? null
    : { text: `block ${height} is not final after ${waitS} s, in round ${round}` };
}

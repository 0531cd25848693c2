import type { Charter, LogRestart, NodeId, PeerId } from "@quorate/core";
import { quorumSizeOf } from "../../consensus/messages.ts";
import type { BlockLog } from "../storage/log-storage.ts";

/** The status of one running node, which is mostly self-reported. */
export interface NodeStatus {
  /** The height of the node's last final block. */
  readonly height: number;
  /** Whether the node has the blocks that the surveying node had a few seconds ago. */
  readonly isCurrent: boolean;
  /** Whether the node still has its consensus journal. */
  readonly hasJournal: boolean;
  /** Whether the node has halted in the same log segment as the surveying node. */
  readonly isHalted: boolean;
}

/**
 * The state of the consensus log as one node sees it. The node stores this every few seconds for
 * CLI commands to read.
 */
export interface Survey {
  readonly self: PeerId;
  /** When the survey was taken, on the wall clock. */
  readonly atMs: number;
  /** The last final block. */
  readonly final: LogRestart;
  /**
   * The block after the last final one that a halted node has provably locked, and that may
   * therefore be final elsewhere. If there are several, the one with the highest round.
   */
  readonly locked: LogRestart | null;
  /** The trustees that sign the next block. */
  readonly committee: readonly PeerId[];
  /** This node and the peers that are online. */
  readonly nodes: ReadonlyMap<PeerId, NodeStatus>;
}

/**
 * Reads the log status that the running node last stored. Null if the node has not run this release
 * yet.
 */
export function readSurvey(blocks: BlockLog): Survey | null {
  return blocks.notes<Survey>("survey", "")[0] ?? null;
}

export function writeSurvey(blocks: BlockLog, status: Survey): void {
  blocks.note("survey", "", status);
}

export type NodeState = "offline" | "catching up" | "halted" | "rejoining" | "ready";

export function stateOfNode(node: NodeStatus | undefined): NodeState {
  if (node === undefined) return "offline";
  if (!node.isCurrent) return "catching up";
  if (node.isHalted) return "halted";
  return node.hasJournal ? "ready" : "rejoining";
}

/**
 * The trustees that are online but cannot sign blocks, because they are halted or have lost their
 * journal.
 */
export function unableToSign({ nodes, committee }: Survey): PeerId[] {
  return committee.filter((peer) => {
    const node = nodes.get(peer);
    return node !== undefined && (node.isHalted || !node.hasJournal);
  });
}

/**
 * Tells the operator the next step of a log restart. Null if the consensus log can continue without
 * one.
 */
export function restartAdvice(survey: Survey, nameOf: (peer: PeerId) => string): string | null {
  const { nodes, committee, final } = survey;
  const needed = quorumSizeOf(committee.length);
  if (final.height === 0 || committee.length - unableToSign(survey).length >= needed) return null;
  const names = (peers: readonly PeerId[]): string => peers.map(nameOf).join(", ");
  const unhalted = committee.filter((peer) => nodes.get(peer)?.isHalted !== true);
  if (unhalted.length === 0)
    return 'all trustees are halted: one runs "quorate log restart", and the others approve what "quorate proposals" lists';
  if (unhalted.length < committee.length)
    return `a restart of the log has begun, and waits for "quorate log halt" at ${names(unhalted)}`;
  return `${names(unableToSign(survey))} have lost their journals, so waiting does not help: each trustee runs "quorate log halt". See docs/operate/recovery.md#restart-the-log`;
}

/**
 * Why the consensus log would stop if this charter's trustees had to sign the next block. Null if
 * it would not.
 */
export function whyUnready(next: Charter, { nodes, committee }: Survey): string | null {
  const { trustees, byPeerId, epoch } = next;
  const isSameCommittee =
    committee.length === trustees.length && committee.every((peer) => byPeerId.has(peer));
  if (isSameCommittee) return null;
  const unready: `${NodeId} is ${NodeState}`[] = [];
  for (const { nodeId, peerId } of trustees) {
    const state = stateOfNode(nodes.get(peerId));
    if (state !== "ready") unready.push(`${nodeId} is ${state}`);
  }
  const ready = trustees.length - unready.length;
  const needed = quorumSizeOf(trustees.length);
  if (ready >= needed) return null;
  return `charter ${epoch} needs ${needed} trustees that can sign blocks, and has ${ready}: ${unready.join(", ")}`;
}

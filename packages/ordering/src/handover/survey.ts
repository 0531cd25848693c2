import { quorumSizeOf } from "@quorate/consensus";
import type { Charter, LogRestart, NodeId, PeerId } from "@quorate/core";
import type { BlockLog } from "../storage/log-storage.ts";

/** One running node, mostly by its own word. */
export interface NodeStatus {
  /** Of its last final block. */
  readonly height: number;
  /** It has the blocks that the observer had a few seconds ago. */
  readonly isCurrent: boolean;
  /** It remembers what it has signed. */
  readonly hasJournal: boolean;
  /** It has stopped signing in the observer's segment. */
  readonly isHalted: boolean;
}

/** The log as one node sees it. The node stores this every few seconds, for commands beside it. */
export interface Survey {
  readonly self: PeerId;
  /** By the wall clock. */
  readonly atMs: number;
  /** The last final block. */
  readonly final: LogRestart;
  /** Of the halted nodes' verified locks above that block, the one of the highest round. */
  readonly locked: LogRestart | null;
  /** The trustees that sign the next block. */
  readonly committee: readonly PeerId[];
  /** This node and the peers that are online. */
  readonly nodes: ReadonlyMap<PeerId, NodeStatus>;
}

/** Null if the node has not run this release yet. */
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

/** Why the log would stop if this charter's trustees had to sign the next block. Null if it would not. */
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

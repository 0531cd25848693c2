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

/** The trustees that run, and still sign no block: they have lost their journal, or are halted. */
export function unableToSign({ nodes, committee }: Survey): PeerId[] {
  return committee.filter((peer) => {
    const node = nodes.get(peer);
    return node !== undefined && (node.isHalted || !node.hasJournal);
  });
}

/** The next step of a restart, if the log can't go on without one. Else null. */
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

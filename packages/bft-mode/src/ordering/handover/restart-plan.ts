import type { Charter, LogRestart, PeerId } from "@quorate/core";
import { quorumSizeOf } from "../../consensus/messages.ts";
import type { Survey } from "./survey.ts";

export interface RestartPlan {
  /** The last block that the restarted log keeps. */
  readonly restart: LogRestart;
  /** Trustees that have not halted at this node's last final block. They may have a later block. */
  readonly missing: readonly PeerId[];
  /**
   * How many more trustees of the next charter must halt at this node's last final block before the
   * restarted log has a quorum.
   */
  readonly signersLacking: number;
  /**
   * True if a whole quorum of trustees is missing or has lost its journal. They may have finalized
   * a block that the restart would drop.
   */
  readonly mayLoseBlocks: boolean;
}

/**
 * Chooses the block after which a restart continues the consensus log.
 *
 * A quorum of c trustees has locked each final block. If fewer than c journals are unaccounted for,
 * one of those locks is at a halted node. So the last final block is either final at this node, or
 * is the highest lock above that. For the same reason, the nodes that are not halted cannot
 * finalize another block.
 * @param next the charter with the restarted log's trustees
 */
export function planRestart(status: Survey, next: Charter): RestartPlan {
  const { final, locked, committee, nodes } = status;
  const hasReported = (peer: PeerId): boolean => {
    const node = nodes.get(peer);
    return node !== undefined && node.isHalted && node.height === final.height;
  };
  const signers = [...next.byPeerId.keys()];
  const unaccounted = committee.filter(
    (peer) => !hasReported(peer) || !nodes.get(peer)?.hasJournal,
  );
  return {
    restart: locked ?? final,
    missing: [...new Set([...committee, ...signers])].filter((peer) => !hasReported(peer)),
    signersLacking: Math.max(0, quorumSizeOf(signers.length) - signers.filter(hasReported).length),
    mayLoseBlocks: unaccounted.length >= quorumSizeOf(committee.length),
  };
}

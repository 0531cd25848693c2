import { quorumSizeOf } from "@quorate/consensus";
import type { Charter, LogRestart, PeerId } from "@quorate/core";
import type { Survey } from "./survey.ts";

export interface RestartPlan {
  /** The last block to keep. */
  readonly restart: LogRestart;
  /** Trustees that are not halted at this node's last final block. They may know a later block. */
  readonly missing: readonly PeerId[];
  /** How many more trustees must be halted there, so that the restarted log can make a block. */
  readonly signersLacking: number;
  /** c trustees have lost their journal or are missing, so they alone may have made a block final. */
  readonly mayLoseBlocks: boolean;
}

/**
 * Where a restart continues the log.
 *
 * c trustees have locked each final block. While fewer than c journals are unaccounted for, one of
 * them is among the halted nodes. So the block is final here, or it is the highest lock above that.
 * For the same reason the nodes that are not halted can't make another block final.
 *
 * @param next has the trustees of the restarted log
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

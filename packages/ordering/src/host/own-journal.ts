import type { Journal, Replica } from "@quorate/consensus";
import type { PeerId } from "@quorate/core";
import type { Logger } from "@quorate/ports";
import type { PeerNetwork } from "../peers/peer-network.ts";
import type { BlockLog } from "../storage/log-storage.ts";

/**
 * Takes the folder over for this key. A copy of another trustee's folder has good blocks, but its
 * journal says nothing of what this key has signed.
 * @returns null if the journal is lost, or is another key's
 */
export function claimJournal(blocks: BlockLog, self: PeerId, logger: Logger): Journal | null {
  const journal = blocks.loadJournal();
  // Release 0.1.0 names no owner.
  const owner = blocks.notes<PeerId>("owner", "")[0] ?? journal?.statements[0]?.from ?? self;
  if (owner !== self) {
    logger.warn("the log's journal is another trustee's, and counts as lost", { owner });
    // Writes become durable in this order.
    blocks.note("journal", "", null);
  }
  blocks.note("owner", "", self);
  return owner === self ? journal : null;
}

/**
 * Whether the node's files may be an older copy. Its tally could then show a claim that has expired
 * since, and its outcome journal lack the abort that it has signed (I3). The doubt ends when no
 * connected trustee recalls a later statement, or when the node has caught up and rejoined.
 */
export function mayBeRestored(
  { self, standing, committee, peers }: Replica,
  network: Pick<PeerNetwork, "isConnected">,
): boolean {
  if (standing !== "asking") return standing === "rejoining";
  if (committee === null) return true;
  const isAwaited = (peer: PeerId): boolean =>
    peer !== self && network.isConnected(peer) && peers.get(peer)?.hasRecalled !== true;
  return committee.includes(self) && committee.some(isAwaited);
}

import type { PeerId } from "@quorate/core";
import type { Logger } from "@quorate/core/ports";
import type { Journal, Replica } from "../../consensus/state.ts";
import type { PeerNetwork } from "../peers/peer-network.ts";
import type { BlockLog } from "../storage/log-storage.ts";

/**
 * Marks the consensus log's folder as belonging to this key, and loads its journal. A copy of
 * another trustee's folder has valid blocks, but its journal does not show what this key has
 * signed.
 * @returns null if the journal is lost, or belongs to another key
 */
export function claimJournal(blocks: BlockLog, self: PeerId, logger: Logger): Journal | null {
  const journal = blocks.loadJournal();
  // Release 0.1.0 stored no owner, so infer it from the journal.
  const owner = blocks.notes<PeerId>("owner", "")[0] ?? journal?.statements[0]?.from ?? self;
  if (owner !== self) {
    logger.warn("the log's journal belongs to another trustee, and is treated as lost", { owner });
    // Writes become durable in order, so the foreign journal is erased before the owner changes.
    blocks.note("journal", "", null);
  }
  blocks.note("owner", "", self);
  return owner === self ? journal : null;
}

/**
 * Whether the node's files may have been restored from an older backup. Its tally could then show a
 * result as deliverable that has since expired, and its outcome journal could lack the abort that
 * it signed. This becomes false once all connected trustees have replied without knowing a later
 * consensus vote of this node, or the node has caught up and rejoined.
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

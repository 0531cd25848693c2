import type { Journal } from "@quorate/consensus";
import type { PeerId } from "@quorate/core";
import type { Logger } from "@quorate/ports";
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

import type { Epoch } from "@quorate/core";
import type { BlockLog } from "../storage/log-storage.ts";

// The operator's request to stop signing blocks. A CLI command writes it, and the running node
// reads it.

/** The epoch that was in force when the operator halted this node. Null if it is not halted. */
export function readHalt(blocks: BlockLog): Epoch | null {
  return blocks.notes<Epoch | null>("halt", "")[0] ?? null;
}

/**
 * Stores the operator's request to halt this node.
 * @param epoch the current charter's epoch, or null to let the node sign again
 */
export function writeHalt(blocks: BlockLog, epoch: Epoch | null): void {
  blocks.note("halt", "", epoch);
}

import type { Rewind } from "../../chain/coverage.ts";
import type { Hex } from "../chain.ts";

/** A block that was final when the node read it. */
export interface KnownBlock {
  readonly number: bigint;
  readonly hash: Hex;
}

/** What a node remembers of the chain that it follows. Both lists are short, and oldest first. */
export interface ChainCursor {
  readonly trail: readonly KnownBlock[];
  readonly rewinds: readonly Rewind[];
}

/** Stores the cursor of the follower of the contract's records. */
export interface CursorFile {
  /** Both lists are empty in a new file. */
  cursor(): ChainCursor;
  /** Atomic. It starts a sync, and does not wait for it. A power cut before its end may undo it. */
  setCursor(cursor: ChainCursor): void;
}

import type { Block } from "@quorate/consensus";
import type { Executed, OnVotes } from "./block-execution.ts";
import type { ReplicatedLedger } from "./ledger.ts";
import { nextStateHash, stateHashIn } from "./state-hash.ts";
import type { StateTables } from "./state-tables.ts";
import type { ReplicatedTally } from "./tally.ts";

/** All that final blocks change. */
export interface ReplicatedState {
  readonly state: StateTables;
  readonly tally: ReplicatedTally;
  readonly ledger: ReplicatedLedger;
}

/** c trustees have signed another state than this node has. */
export class DivergedError extends Error {
  override readonly name = "DivergedError";
  readonly code = "DIVERGED";
  /** The states differ after this block. */
  readonly height: number;

  constructor(height: number, own: string | undefined, agreed: string | undefined) {
    super(`the state after block ${height} is ${own} here, and ${agreed} by a quorum`);
    this.height = height;
  }
}

/** About what one trustee's statement adds to a stored block. */
const STATEMENT_CHARS = 250;

/**
 * Executes the next final block on the tally and the ledger. The caller commits the state.
 * @throws DivergedError before it changes anything
 */
export function applyBlock(
  block: Block,
  { state, tally, ledger }: ReplicatedState,
  onVotes?: OnVotes,
): Executed {
  if (tally.charter.rules.version >= 2) {
    const agreed = stateHashIn(block);
    const { height, stateHash } = tally.head;
    if (agreed !== stateHash) throw new DivergedError(height, stateHash, agreed);
  }
  state.db.begin();
  const executed = tally.execute(block, onVotes);
  const entries = ledger.apply(executed);
  // This block may have adopted version 2.
  const { head, charter } = tally;
  if (charter.rules.version >= 2) {
    const chars = block.payload.length + STATEMENT_CHARS * charter.trustees.length;
    head.logChars = (head.logChars ?? 0) + chars;
    head.stateHash = nextStateHash(head, executed, entries);
    for (const { snapshot } of executed.written) state.snapshots.markChanged(snapshot.txId);
  }
  return executed;
}

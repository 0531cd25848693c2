import type { Change } from "@quorate/core/ports";
import type { Block } from "../../consensus/messages.ts";
import type { Executed, OnVotes } from "./block-execution.ts";
import type { ReplicatedLedger } from "./ledger.ts";
import { signsReports } from "./signed-reports.ts";
import { nextStateHash } from "./state-hash.ts";
import type { StateTables } from "./state-tables.ts";
import type { ReplicatedTally } from "./tally.ts";

/** All the state that final blocks change. */
export interface ReplicatedState {
  readonly state: StateTables;
  readonly tally: ReplicatedTally;
  readonly ledger: ReplicatedLedger;
}

/** Thrown when a quorum has signed a state that differs from this node's. */
export class DivergedError extends Error {
  override readonly name = "DivergedError";
  readonly code = "DIVERGED";
  /** The height of the block after which the states differ. */
  readonly height: number;

  constructor(height: number, own: string | undefined, agreed: string | undefined) {
    super(`the state after block ${height} is ${own} here, and ${agreed} by a quorum`);
    this.height = height;
  }
}

/**
 * The approximate number of characters that one trustee's signed consensus vote adds to a stored
 * block.
 */
const STATEMENT_CHARS = 250;

/**
 * From rules version 3 on, a vote takes a few characters of a block, but as much of the state as
 * before. It counts for this many, so that a snapshot's layer does not grow.
 */
const VOTE_CHARS = 32;

const isVote = ({ kind }: Change): boolean => kind === "vote";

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
    const agreed = tally.stateHashNamedBy(block);
    const { height, stateHash } = tally.head;
    if (agreed !== stateHash) throw new DivergedError(height, stateHash, agreed);
  }
  state.db.begin();
  const executed = tally.execute(block, onVotes);
  const entries = ledger.apply(executed);
  // Read the charter again, because this block may have adopted rules version 2.
  const { head, charter } = tally;
  if (charter.rules.version >= 2) {
    const chars = block.payload.length + STATEMENT_CHARS * charter.trustees.length;
    const votes = signsReports(charter.rules) ? executed.changes.filter(isVote).length : 0;
    head.logChars = (head.logChars ?? 0) + chars + VOTE_CHARS * votes;
    head.stateHash = nextStateHash(head, executed, entries);
    for (const { now } of executed.written) state.snapshots.markChanged(now.snapshot.txId);
  }
  return executed;
}

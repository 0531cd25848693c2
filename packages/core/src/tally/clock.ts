import type { Charter } from "../charter/charter.ts";
import { validVote } from "./claim.ts";
import type { NodeId } from "../ids.ts";
import type { TxRecord, TxSnapshot } from "./tally.ts";
import type { Verify } from "../vote/verify.ts";

type Votes = Pick<TxSnapshot, "txId" | "votes">;

/**
 * How many trustees must vote before an id's deadline starts: N − t + 1, but at least 2 and at most
 * t. So a single trustee cannot start a deadline unless t is 1.
 */
export function votersForClock({ threshold, trustees }: Charter): number {
  return Math.min(threshold, Math.max(2, trustees.length - threshold + 1));
}

/**
 * Lists trustees that have a validly signed vote on the id, for any value. It stops as soon as
 * there are enough to start the id's deadline.
 */
export function clockVoters(
  { txId, votes }: Votes,
  charter: Charter,
  verify: Verify,
): readonly NodeId[] {
  const voters: NodeId[] = [];
  const needed = votersForClock(charter);
  votes.forEach((vote, nodeId) => {
    if (voters.length < needed && validVote(vote, { txId, nodeId }, charter, verify) !== null)
      voters.push(nodeId);
  });
  return voters;
}

/**
 * Whether enough trustees have voted to start the id's deadline. Until then the id is "lone": it
 * waits for votes, and is not aborted for lack of them.
 */
export function hasClock(tx: Votes, charter: Charter, verify: Verify): boolean {
  const needed = votersForClock(charter);
  return tx.votes.size >= needed && clockVoters(tx, charter, verify).length === needed;
}

/**
 * Adds the deadline's end to the record once enough votes exist. Deadlines are not timed by this
 * value, but BFT mode starts an id's deadline only once the value is set.
 */
export function withDeadline(record: TxRecord, tx: Votes, set: Charter, nowMs: number): TxRecord {
  if (record.deadlineAtMs !== null || tx.votes.size < votersForClock(set)) return record;
  return { ...record, deadlineAtMs: nowMs + set.rules.deadlineMs };
}

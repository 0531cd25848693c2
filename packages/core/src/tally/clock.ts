import type { Charter } from "../charter/charter.ts";
import { validVotes } from "./claim.ts";
import type { NodeId } from "../ids.ts";
import type { TxRecord, TxSnapshot } from "./tally.ts";
import type { Verify } from "../vote/verify.ts";

type Votes = Pick<TxSnapshot, "txId" | "votes">;

/** Trustees whose votes start an id's clock: more than may be absent, and never one alone unless one decides. */
export function votersForClock({ threshold, trustees }: Charter): number {
  return Math.min(threshold, Math.max(2, trustees.length - threshold + 1));
}

/** The first voters whose signatures verify, for any value. No more are verified than start the clock. */
export function clockVoters(
  { txId, votes }: Votes,
  charter: Charter,
  verify: Verify,
): readonly NodeId[] {
  const voters: NodeId[] = [];
  for (const [nodeId, vote] of votes) {
    if (voters.length === votersForClock(charter)) break;
    const one = { txId, votes: new Map([[nodeId, vote]]) };
    if (validVotes(one, charter, verify).length > 0) voters.push(nodeId);
  }
  return voters;
}

/** Whether the id's deadline runs. Until then it is lone: it waits for votes, and the lack of them does not abort it. */
export function hasClock(tx: Votes, charter: Charter, verify: Verify): boolean {
  const needed = votersForClock(charter);
  return tx.votes.size >= needed && clockVoters(tx, charter, verify).length === needed;
}

/** Notes in the record when the deadline ends. Pages and commands read that; no outcome depends on it. */
export function withDeadline(record: TxRecord, tx: Votes, set: Charter, nowMs: number): TxRecord {
  if (record.deadlineAtMs !== null || tx.votes.size < votersForClock(set)) return record;
  return { ...record, deadlineAtMs: nowMs + set.rules.deadlineMs };
}

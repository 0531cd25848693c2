import { Tally, type VerifiedVote } from "@quorate/core";
import type { Change } from "@quorate/core/ports";
import type { Tx } from "./state.ts";

/**
 * Appends the changes that a block made to one id. They end with a single status change, as a
 * node's view expects.
 */
export function addChanges(touched: { before: Tx; now: Tx }, changes: Change[]): void {
  const before = touched.before.snapshot;
  const now = touched.now.snapshot;
  const { txId, status, record, claim, decision } = now;
  const { length } = changes;
  // A block only appends to an id's votes, or removes them all.
  const added = now.votes === before.votes ? [] : Tally.of(now.votes).since(before.votes.size);
  // The cast is safe: a vote that is new in a block was verified with that block.
  for (const vote of added)
    changes.push({ kind: "vote", txId, vote, peerId: (vote as VerifiedVote).peerId });
  if (now.votes.size < before.votes.size) changes.push({ kind: "archived", txId });
  if (record !== null && record !== before.record) changes.push({ kind: "record", txId, record });
  if (claim !== before.claim) changes.push({ kind: "claim", txId, value: claim });
  if (decision !== before.decision) changes.push({ kind: "decision", txId, decision });
  if (changes.length > length || status !== before.status)
    changes.push({ kind: "status", txId, status, created: before.status === null });
}

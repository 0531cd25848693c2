import type { VerifiedVote } from "@quorate/core";
import type { Change } from "@quorate/core/ports";
import type { Tx } from "./state.ts";

/**
 * The changes that a block made to one id. They end with a single status change, as a node's view
 * expects.
 */
export function changesOf(touched: { before: Tx; now: Tx }): Change[] {
  const before = touched.before.snapshot;
  const now = touched.now.snapshot;
  const { txId, status, record, claim, decision } = now;
  const changes: Change[] = [];
  const candidates = now.votes === before.votes ? [] : now.votes;
  // The cast is safe: a vote that is new in a block was verified with that block.
  for (const [nodeId, vote] of candidates)
    if (!before.votes.has(nodeId))
      changes.push({ kind: "vote", txId, vote, peerId: (vote as VerifiedVote).peerId });
  if (now.votes.size < before.votes.size) changes.push({ kind: "archived", txId });
  if (record !== null && record !== before.record) changes.push({ kind: "record", txId, record });
  if (claim !== before.claim) changes.push({ kind: "claim", txId, value: claim });
  if (decision !== before.decision) changes.push({ kind: "decision", txId, decision });
  if (changes.length === 0 && status === before.status) return changes;
  return [...changes, { kind: "status", txId, status, created: before.status === null }];
}

import { type Charters, isVerifiedBy, type Verify, verifyByFrame } from "@quorate/core";
import type { ChangeSet } from "@quorate/core/ports";

/**
 * Returns the change set with its genuine votes marked as verified, so that later checks of them
 * are free. Other votes are left unchanged, and are judged where they are used.
 */
export function withVerifiedVotes(set: ChangeSet, charters: Charters, verify: Verify): ChangeSet {
  const votes = set.changes
    .filter((change) => change.kind === "vote")
    .map(({ vote }) => vote)
    .filter((vote) => !isVerifiedBy(vote, verify));
  if (votes.length === 0) return set;
  const verified = verifyByFrame(votes, charters, verify);
  const changes = set.changes.map((change) =>
    change.kind === "vote" ? { ...change, vote: verified.get(change.vote) ?? change.vote } : change,
  );
  return { ...set, changes };
}

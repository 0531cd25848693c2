import type { Charter } from "../charter/charter.ts";
import type { NodeId } from "../ids.ts";
import type { Verify } from "../vote/verify.ts";
import { validVotes } from "./claim.ts";
import { countVotes, type TxSnapshot } from "./tally.ts";

/**
 * Whether signatures alone prove that no value can reach t under this charter, even if every
 * trustee without a verified vote joins it. The abort of such an id needs no deadline.
 *
 * The deadline only gives missing votes the time to arrive, and here none of them can help. A
 * trustee with a verified vote supports that value or none, because a second value is a double
 * vote. So the count below can only fall as more votes arrive, and a writer of etcd that hides or
 * forges votes can only raise it.
 *
 * Unlike rule 4 of `decide`, this ignores bans. A ban can end while the id is open, and a banned
 * trustee's vote still counts if it brings a value to t.
 * @param snapshot its violations must be verified
 */
export function isProvenSplit(
  snapshot: Pick<TxSnapshot, "txId" | "votes" | "violations">,
  charter: Charter,
  verify: Verify,
): boolean {
  const hasVotedTwice = (nodeId: NodeId): boolean =>
    snapshot.violations.get(nodeId)?.has("DOUBLE_VOTING") === true;
  const votes = validVotes(snapshot, charter, verify).filter(
    ({ vote }) => !hasVotedTwice(vote.nodeId),
  );
  const eligible = charter.trustees.filter(({ nodeId }) => !hasVotedTwice(nodeId));
  const undecided = eligible.length - votes.length;
  return Math.max(0, ...countVotes(votes).values()) + undecided < charter.threshold;
}

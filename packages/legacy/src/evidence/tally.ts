import {
  assert,
  type Evidence,
  err,
  isoTime,
  type NodeId,
  ok,
  type Result,
  type TxId,
  type Verify,
  type VoteJson,
} from "@quorate/core";
import type { TallyJson } from "./file-shape.ts";
import type { TrusteeSet, TrusteeSets } from "./trustee-set.ts";
import type { Finding } from "./violations.ts";
import { verifyVote } from "./vote.ts";

/**
 * Verifies that the tally has at most one vote per trustee, that each is validly signed, and that
 * it contains the votes which evidence of a minority vote cites.
 */
export function checkTally(
  tally: TallyJson,
  txId: TxId,
  evidence: Evidence,
  sets: TrusteeSets,
  verify: Verify,
): Result<null, string> {
  const { epoch } = tally.record;
  const set = sets.get(epoch);
  if (set === undefined) return err(`the trustee set of epoch ${epoch} is missing`);
  let last = "";
  for (const { nodeId, vote } of tally.votes) {
    if (nodeId <= last) return err("the tally must list one vote per trustee, sorted by name");
    last = nodeId;
    const good = checkVote(nodeId, vote, txId, set, verify);
    if (!good.ok) return good;
  }
  if (evidence.type !== "MINORITY_VOTE") return ok(null);
  const recorded = new Set(tally.votes.map(({ vote }) => JSON.stringify(vote)));
  const named = [evidence.vote, ...evidence.majority];
  return named.every((vote) => recorded.has(JSON.stringify(vote)))
    ? ok(null)
    : err("the tally does not hold the votes on which the evidence is based");
}

function checkVote(
  nodeId: NodeId,
  vote: VoteJson,
  txId: TxId,
  set: TrusteeSet,
  verify: Verify,
): Result<null, string> {
  const good = verifyVote(vote, new Map([[set.epoch, set]]), verify);
  if (!good.ok) return err(`the tally's vote of ${nodeId}: ${good.error}`);
  if (good.value.vote.nodeId !== nodeId)
    return err(`the vote that the tally lists for ${nodeId} is another trustee's`);
  if (good.value.vote.txId !== txId)
    return err(`the tally's vote of ${nodeId} is for another transaction`);
  return ok(null);
}

/**
 * Verifies evidence of a missed deadline as far as possible: the votes are genuine, and the record
 * matches the accusation. Only the exporting node attests that the tally had no other vote, and the
 * evidence file's conclusion says so.
 */
export function silenceFinding(
  evidence: Extract<Evidence, { readonly type: "SILENT_FAILURE" }>,
  tally: TallyJson,
  {
    id,
    exporter,
    sets,
  }: {
    readonly id: { readonly txId: TxId };
    readonly exporter: NodeId;
    readonly sets: TrusteeSets;
  },
): Result<Finding, string> {
  const { record } = tally;
  const set = sets.get(record.epoch);
  assert(set !== undefined, "the tally was checked against its set");
  const accused = set.trustees.find((t) => t.nodeId === evidence.nodeId);
  if (accused === undefined)
    return err(`${evidence.nodeId} is not a trustee of epoch ${record.epoch}`);
  const { nodeId, peerId } = accused;
  const { txId } = id;
  const { absent } = record;
  if (evidence.openedAtMs !== record.openedAtMs || evidence.deadlineAtMs !== record.deadlineAtMs)
    return err("the evidence and the decision record differ in the transaction's times");
  if (record.excluded.includes(nodeId))
    return err(`${nodeId} was banned when ${txId} opened, so its vote was not expected`);
  if (absent === null || !absent.includes(nodeId))
    return err(`the decision record does not name ${nodeId} as absent`);
  if (absent.length > set.trustees.length - set.threshold)
    return err(
      `${absent.length} trustees were absent: that is an outage, for which no trustee is blamed`,
    );
  if (evidence.voted.some((voter) => absent.some((name) => name === voter)))
    return err("a trustee is named both as a voter and as absent");
  const voters = new Set(evidence.voted);
  if (voters.size !== evidence.voted.length) return err("a voter is named twice");
  const votes = new Map(tally.votes.map((entry) => [entry.nodeId as string, entry.vote]));
  for (const voter of voters)
    if (!votes.has(voter))
      return err(`${voter} is listed as a voter, but there is no vote that it signed`);
  const own = votes.get(nodeId);
  const late = own === undefined ? "" : `; its vote, signed at ${own.timestamp}, came later`;
  const deadline = isoTime(record.deadlineAtMs);
  return ok({
    nodeId,
    peerId,
    txId,
    sentence: `${nodeId} had no vote for ${txId} in the tally when its deadline, ${deadline}, was judged, and ${voters.size} of ${set.trustees.length} trustees had${late}: an absence leaves no signature, so this is no proof but what ${exporter} attests to have read at revision ${tally.revision}.`,
  });
}

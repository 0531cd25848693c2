import type { Charters } from "../charter/charter.ts";
import type { Evidence, Finding } from "../evidence/evidence.ts";
import type { TallyJson } from "./evidence-file-shape.ts";
import type { NodeId, TxId } from "../ids.ts";
import { assert, err, ok, type Result } from "../result.ts";
import { isArchived } from "../tally/retention.ts";
import type { TxSnapshot } from "../tally/tally.ts";
import { type Verify, verifyVote } from "../vote/verify.ts";
import { isoTime, voteFromJson, voteToJson } from "../vote/vote-json.ts";
import { recordJson, recordToJson } from "../tally/record-json.ts";

/**
 * Converts an id's tally to its form in an evidence file. Stored votes without a valid signature
 * are left out.
 */
export function tallyOf(
  { snapshot, revision }: { readonly snapshot: TxSnapshot; readonly revision: bigint },
  sets: Charters,
  verify: Verify,
): Result<TallyJson, string> {
  const { txId, status, record } = snapshot;
  if (status === null || record === null)
    return err(
      `the tally holds nothing of ${txId} any more: its status or its decision record is no longer stored`,
    );
  if (isArchived(snapshot)) return err(`the votes of ${txId} are archived`);
  const set = sets.get(record.epoch);
  if (set === undefined) return err(`the charter of epoch ${record.epoch} is not known`);
  const votes = [...snapshot.votes]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([nodeId, signed]) => {
      const good = verifyVote(signed, set, verify);
      if (!good.ok || good.value.vote.nodeId !== nodeId || good.value.vote.txId !== txId) return [];
      return [{ nodeId, vote: voteToJson(good.value, good.value.peerId) }];
    });
  const json = recordJson(recordToJson(record), "the tally's record");
  if (!json.ok) return json;
  return ok({ revision: revision.toString(), status, record: json.value, votes });
}

/**
 * Checks that the tally has at most one vote per trustee, that each is validly signed, and that it
 * includes the votes that the evidence cites.
 */
export function checkTally(
  tally: TallyJson,
  txId: TxId,
  evidence: Evidence,
  sets: Charters,
  verify: Verify,
): Result<null, string> {
  const { epoch } = tally.record;
  const set = sets.get(epoch);
  if (set === undefined)
    return err(
      `the charter of epoch ${epoch} is not there: the tally needs it to verify its votes, but it was not supplied`,
    );
  let last = "";
  for (const { nodeId, vote } of tally.votes) {
    if (nodeId <= last)
      return err(
        "the tally's votes are not one a trustee, sorted by name: the tally must list at most one vote for each trustee, in that order",
      );
    last = nodeId;
    const read = voteFromJson(vote);
    const good = read.ok ? verifyVote(read.value, set, verify) : read;
    if (!good.ok) return err(`the tally's vote of ${nodeId}: ${good.error.message}`);
    if (good.value.vote.nodeId !== nodeId || good.value.peerId !== vote.peer_id)
      return err(`the vote that the tally lists for ${nodeId} is another trustee's`);
    if (good.value.vote.txId !== txId)
      return err(`the tally's vote of ${nodeId} is for another transaction`);
  }
  if (evidence.type !== "MINORITY_VOTE") return ok(null);
  const recorded = new Set(tally.votes.map(({ vote }) => JSON.stringify(vote)));
  const named = [evidence.vote, ...evidence.majority];
  return named.every((vote) => recorded.has(JSON.stringify(vote)))
    ? ok(null)
    : err("the tally does not hold the votes that the evidence is made of");
}

/**
 * Builds the evidence file's conclusion for a missed deadline, after checking that the decision
 * record matches the accusation. An absence cannot be proven: only the exporting node attests that
 * the tally held no other votes, and the conclusion says so.
 */
export function silenceFinding(
  evidence: Extract<Evidence, { readonly type: "SILENT_FAILURE" }>,
  tally: TallyJson,
  { txId }: { readonly txId: TxId },
  exporter: NodeId,
  sets: Charters,
): Result<Finding, string> {
  const { record } = tally;
  const set = sets.get(record.epoch);
  assert(set !== undefined, "the tally was checked against its set");
  const accused = set.trustees.find((t) => t.nodeId === evidence.nodeId);
  if (accused === undefined)
    return err(`${evidence.nodeId} is not a trustee of epoch ${record.epoch}`);
  const { nodeId, peerId } = accused;
  const { absent } = record;
  if (evidence.openedAtMs !== record.openedAtMs || evidence.deadlineAtMs !== record.deadlineAtMs)
    return err("the evidence and the decision record differ in the transaction's times");
  if (record.excluded.includes(nodeId))
    return err(`${nodeId} was banned when ${txId} opened, so its vote was not expected`);
  if (absent === null || !absent.includes(nodeId))
    return err(`the decision record does not name ${nodeId} as absent`);
  if (absent.length > set.trustees.length - set.threshold)
    return err(`${absent.length} trustees were absent: an outage is held against no trustee`);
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
  const deadline = isoTime(evidence.deadlineAtMs);
  return ok({
    nodeId,
    peerId,
    txId,
    sentence: `${nodeId} had no vote for ${txId} in the tally when its deadline, ${deadline}, was judged, and ${voters.size} of ${set.trustees.length} trustees had${late}: an absence leaves no signature, so this is no proof but what ${exporter} attests to have read at revision ${tally.revision}.`,
  });
}

import {
  type FramePart,
  formatPart,
  framePartsOf,
  PART_VOTES_MIN,
  recordToJson,
  type SignedVote,
  type TxId,
  type TxStatus,
  type Verify,
  type Vote,
  voteToJson,
} from "@quorate/core";
import type { AuditRow, Change, ChangeSet } from "@quorate/core/ports";
import { epochOfBan } from "@quorate/engine";

/**
 * Converts one etcd revision into rows for PostgreSQL's history tables.
 * @param verified the violations and bans whose evidence has verified
 * @param sharing passed once `cluster upgrade` has run. Votes that were signed together then share
 * one stored Merkle proof
 */
export function rowsOf(
  set: ChangeSet,
  verified: ReadonlySet<Change>,
  sharing?: { readonly verify: Verify },
): AuditRow[] {
  const { revision, changes } = set;
  const votes = changes.flatMap((change): SignedVote | [] =>
    change.kind === "vote" ? change.vote : [],
  );
  const parts =
    sharing && votes.length >= PART_VOTES_MIN ? framePartsOf(votes, sharing.verify) : [];
  const shared = parts.filter((part) => part.votes.length >= PART_VOTES_MIN);
  const partRow = (part: FramePart): AuditRow => ({
    kind: "part",
    revision,
    signature: part.signature,
    partJson: formatPart(part),
  });
  const inParts = new Set(shared.flatMap((part) => part.votes.map(keyOf)));
  return [...shared.map(partRow), ...changeRows(set, verified, inParts)];
}

/** A revision has at most one vote with this key. */
export const keyOf = ({ txId, nodeId }: Vote): string => `${txId}/${nodeId}`;

function changeRows(
  { revision, changes }: ChangeSet,
  verified: ReadonlySet<Change>,
  inParts: ReadonlySet<string>,
): AuditRow[] {
  const statuses = new Map<TxId, TxStatus | null>();
  for (const change of changes)
    if (change.kind === "status") statuses.set(change.txId, change.status);
  return changes.flatMap((change): AuditRow | AuditRow[] => {
    if (change.kind === "vote") {
      const { vote, peerId, txId } = change;
      const { nodeId, epoch, value, issuedAtMs } = vote.vote;
      const proofJson = inParts.has(keyOf(vote.vote))
        ? `{"value":"${value}","index":${vote.proof.index}}`
        : JSON.stringify(voteToJson(vote, peerId));
      const proof = { signature: vote.proof.signature, proofJson };
      return { kind: "vote", revision, txId, nodeId, peerId, epoch, value, issuedAtMs, ...proof };
    }
    if (change.kind === "violation") {
      const { evidence, ...rest } = change.violation;
      const evidenceJson = JSON.stringify(evidence);
      return { kind: "violation", revision, ...rest, evidenceJson, verified: verified.has(change) };
    }
    if (change.kind === "ban" && change.ban !== null && verified.has(change)) {
      const { evidence, ...rest } = change.ban;
      const evidenceJson = JSON.stringify(evidence);
      return { kind: "ban", revision, ...rest, evidenceJson, epoch: epochOfBan(change.ban) };
    }
    if (change.kind === "receipts")
      return change.receipts.map((receipt) => ({ kind: "receipt", revision, receipt }));
    if (change.kind !== "record") return [];
    const { record, txId } = change;
    const { reason, value, epoch, openedAtMs } = record;
    const state = { status: statuses.get(txId) ?? "COLLECTING", reason, value, epoch, openedAtMs };
    const recordJson = JSON.stringify(recordToJson(record));
    return { kind: "transaction", revision, txId, ...state, recordJson };
  });
}

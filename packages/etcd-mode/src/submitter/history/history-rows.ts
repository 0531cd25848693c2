import {
  formatPart,
  framePartsOf,
  PART_VOTES_MIN,
  type PeerId,
  recordToJson,
  type SignedVote,
  type TxId,
  type TxStatus,
  type Verify,
  type Vote,
  voteToJson,
  votesOfPart,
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
  const statuses = new Map<TxId, TxStatus | null>();
  for (const change of changes)
    if (change.kind === "status") statuses.set(change.txId, change.status);
  const grouped = sharing ? groupVotes(changes, sharing.verify) : changes;
  return grouped.flatMap((change): AuditRow | AuditRow[] => {
    if (change.kind === "vote") return voteRow(revision, change.vote, change.peerId);
    if (change.kind === "part") {
      const { part, peerId } = change;
      if (sharing && part.votes.length >= PART_VOTES_MIN) return { ...change, revision };
      return votesOfPart(part).map((signed) => voteRow(revision, signed, peerId));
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

/** Replaces single votes with parts, where they can share a proof and name the same peer. */
function groupVotes(changes: readonly Change[], verify: Verify): readonly Change[] {
  const cast = changes.filter((change) => change.kind === "vote");
  if (cast.length < PART_VOTES_MIN) return changes;
  const grouped: Change[] = changes.filter(({ kind }) => kind !== "vote");
  for (const [peerId, own] of Map.groupBy(cast, (change) => change.peerId)) {
    const all = framePartsOf(
      own.map(({ vote }) => vote),
      verify,
    );
    const parts = all.filter(({ votes }) => votes.length >= PART_VOTES_MIN);
    const inParts = new Set(parts.flatMap(({ votes }) => votes.map(keyOf)));
    for (const part of parts)
      grouped.push({ kind: "part", part, partJson: formatPart(part), peerId });
    for (const change of own) if (!inParts.has(keyOf(change.vote.vote))) grouped.push(change);
  }
  return grouped;
}

/** A revision has at most one vote with this key. */
const keyOf = ({ txId, nodeId }: Vote): string => `${txId}/${nodeId}`;

function voteRow(revision: bigint, signed: SignedVote, peerId: PeerId): AuditRow {
  const { txId, nodeId, epoch, value, issuedAtMs } = signed.vote;
  const proof = {
    signature: signed.proof.signature,
    proofJson: JSON.stringify(voteToJson(signed, peerId)),
  };
  return { kind: "vote", revision, txId, nodeId, peerId, epoch, value, issuedAtMs, ...proof };
}

import { type TxId, type TxRecord, voteToJson } from "@quorate/core";
import type { AuditRow, Change, ChangeSet } from "@quorate/ports";
import { epochOfBan } from "../byzantine/verify-violation.ts";

type Row = AuditRow & { readonly revision: bigint };

/** What history keeps of one revision. @param verified the violations and bans that their evidence backs */
export function rowsOf(set: ChangeSet, verified: ReadonlySet<Change>): readonly Row[] {
  const statuses = new Map<TxId, Extract<Change, { kind: "status" }>>();
  for (const change of set.changes) if (change.kind === "status") statuses.set(change.txId, change);
  const rows: Row[] = [];
  const add = (row: AuditRow): void => {
    rows.push({ ...row, revision: set.revision });
  };
  for (const change of set.changes) {
    if (change.kind === "vote") add(voteRow(change));
    else if (change.kind === "violation") {
      const { evidence, ...rest } = change.violation;
      const evidenceJson = JSON.stringify(evidence);
      add({ kind: "violation", ...rest, evidenceJson, verified: verified.has(change) });
    } else if (change.kind === "ban") {
      if (change.ban === null || !verified.has(change)) continue;
      const { evidence, ...rest } = change.ban;
      add({
        kind: "ban",
        ...rest,
        epoch: epochOfBan(change.ban),
        evidenceJson: JSON.stringify(evidence),
      });
    } else if (change.kind === "receipts") {
      for (const receipt of change.receipts) add({ kind: "receipt", receipt });
    } else if (change.kind === "record") {
      const { record, txId } = change;
      add({
        kind: "transaction",
        txId,
        status: statuses.get(txId)?.status ?? "COLLECTING",
        reason: record.reason,
        value: record.value,
        epoch: record.epoch,
        openedAtMs: record.openedAtMs,
        recordJson: recordJson(record),
      });
      statuses.delete(txId);
    }
  }
  return rows;
}

function recordJson(record: TxRecord): string {
  return JSON.stringify(record, (_key, v: unknown) => (typeof v === "bigint" ? v.toString() : v));
}

function voteRow(change: Extract<Change, { kind: "vote" }>): AuditRow {
  const { vote, peerId, txId } = change;
  return {
    kind: "vote",
    txId,
    nodeId: vote.vote.nodeId,
    peerId,
    epoch: vote.vote.epoch,
    value: vote.vote.value,
    signature: vote.proof.signature,
    proofJson: JSON.stringify(voteToJson(vote, peerId)),
    issuedAtMs: vote.vote.issuedAtMs,
  };
}

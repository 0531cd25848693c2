import type { Evidence } from "@quorate/core";
import type { Change, ChangeSet } from "@quorate/core/ports";

/**
 * Generous estimates of memory use, in bytes. `plain` is the base cost of any change, enough for an
 * id's metadata. The other sizes are added per vote (with its Merkle proof, or in a
 * part), per refusal receipt, and per item of a batch.
 */
const BYTES = { vote: 1_200, partVote: 160, receipt: 1_000, batchItem: 200, plain: 400 } as const;

/**
 * Estimates a change set's memory use, in bytes. Counting sets is not enough, because one revision
 * may hold a single key or megabytes.
 */
export function bytesOfSet({ changes }: ChangeSet): number {
  let bytes: number = BYTES.plain;
  for (const change of changes) bytes += BYTES.plain + payloadBytes(change);
  return bytes;
}

/** The number of a set's changes, with each vote of a part counted as one. */
export function countChanges({ changes }: ChangeSet): number {
  let count = 0;
  for (const change of changes) count += change.kind === "part" ? change.part.votes.length : 1;
  return count;
}

function payloadBytes(change: Change): number {
  if (change.kind === "vote") return BYTES.vote;
  if (change.kind === "part") {
    const { part, partJson } = change;
    return partJson.length + part.path.length + part.votes.length * BYTES.partVote;
  }
  if (change.kind === "receipts") return change.receipts.length * BYTES.receipt;
  if (change.kind === "violation") return evidenceBytes(change.violation.evidence);
  if (change.kind === "ban" && change.ban !== null) return evidenceBytes(change.ban.evidence);
  if (change.kind === "ledger") return change.text.length;
  if (change.kind === "unreadable") return change.key.length;
  if (change.kind === "batch" && change.batch !== null) {
    const { batch } = change;
    return (batch.kind === "results" ? batch.items : batch.txIds).length * BYTES.batchItem;
  }
  return 0;
}

const evidenceBytes = (evidence: Evidence): number => JSON.stringify(evidence).length;

import {
  ATTEMPT_KINDS,
  isRecord,
  parseTxId,
  parseWideValue,
  type ResultItem,
  readCertificate,
  SLOT_STATES,
  SUBMISSION_STATES,
} from "@quorate/core";
import type {
  Attempt,
  CertifiedBatch,
  Slot,
  SlotTransition,
  Submission,
  UnreadableBatch,
} from "@quorate/core/ports";
import type { Row } from "../row.ts";
import * as col from "../row.ts";

/** Whether the submission `s` was final, and has been reopened. It then keeps its former block. */
export const IS_LOST = `(s.state <> 'FINALIZED' AND s.finalized_block IS NOT NULL)`;

/** The `reason` of a reopened nonce, as an SQL literal. It is replaced when the nonce moves on. */
export const REOPENED = `'its final block left the chain'`;

/**
 * The columns to select for a submission `s` and its nonce's row `l`. Hash and block are the final
 * ones for a FINALIZED submission, and the provisional ones for an INCLUDED one.
 */
export const SUBMISSION_COLUMNS = `
  s.tx_id, s.key, s.value, s.trustee_epoch, s.decision_revision, s.state, s.nonce,
  s.certificate,
  CASE s.state WHEN 'FINALIZED' THEN s.finalized_tx WHEN 'INCLUDED' THEN l.receipt_hash END AS tx_hash,
  CASE s.state WHEN 'FINALIZED' THEN s.finalized_block WHEN 'INCLUDED' THEN l.block_number END AS block_number,
  s.tries, s.queued_at, s.finalized_at, s.confirmed_at, s.reason, s.seq,
  ${IS_LOST} AS is_lost`;

/**
 * Joins a submission `s` with its nonce's row. OFFSET keeps the planner from hashing the whole
 * `slot` table.
 */
export const JOIN_SLOT = `
  LEFT JOIN LATERAL (
    SELECT * FROM slot WHERE chain_id = s.chain_id AND sender = s.sender AND nonce = s.nonce OFFSET 0
  ) l ON true`;

// Reads nonces with their signed transactions in a single statement, so that both come from one
// snapshot.
export const SLOT_WITH_ATTEMPTS = `
  SELECT l.sender, l.nonce, l.state, l.gas_limit, c.id AS certificate, c.body, l.receipt_hash, l.block_number, l.block_hash,
    a.hash, a.raw, a.kind, a.max_fee, a.tip, a.created_at, a.sent_count
  FROM slot l LEFT JOIN certificate c ON c.id = l.certificate
  LEFT JOIN attempt a
    ON a.chain_id = l.chain_id AND a.sender = l.sender AND a.nonce = l.nonce`;

export const submissionStateOf = col.oneOf(SUBMISSION_STATES);
export const slotStateOf = col.oneOf(SLOT_STATES);
export const attemptKindOf = col.oneOf(ATTEMPT_KINDS);

export function submissionOf(row: Row): Submission {
  return {
    txId: col.txIdOf(row, "tx_id"),
    key: col.hexOf(row, "key"),
    value: col.valueOf(row, "value"),
    epoch: col.epochOf(row, "trustee_epoch"),
    decisionRevision: col.bigintOf(row, "decision_revision"),
    state: submissionStateOf(row, "state"),
    certificate: col.orNull(col.bytes32Of)(row, "certificate"),
    nonce: col.bigintOrNull(row, "nonce"),
    txHash: col.hexOrNull(row, "tx_hash"),
    blockNumber: col.bigintOrNull(row, "block_number"),
    tries: col.numberOf(row, "tries"),
    queuedAtMs: col.timeMsOf(row, "queued_at"),
    finalizedAtMs: col.orNull(col.timeMsOf)(row, "finalized_at"),
    confirmedAtMs: col.orNull(col.timeMsOf)(row, "confirmed_at"),
    reason: col.textOrNull(row, "reason"),
    archivedAtMs: col.orNull(col.timeMsOf)(row, "archived_at"),
    isLost: col.booleanOf(row, "is_lost"),
  };
}

/**
 * Groups joined rows into one `Slot` per sending account and nonce, with its signed transactions.
 * The order of the rows is kept.
 */
export function slotsOf(rows: readonly Row[]): readonly Slot[] {
  const groups = Map.groupBy(
    rows,
    (row) => `${col.hexOf(row, "sender")}/${col.bigintOf(row, "nonce")}`,
  );
  return [...groups.values()].map((group) => {
    const [first = {}] = group;
    const state = slotStateOf(first, "state");
    const certified = first["certificate"] === null ? null : certifiedIn(first, "certificate");
    return {
      nonce: col.bigintOf(first, "nonce"),
      state,
      gasLimit: col.bigintOf(first, "gas_limit"),
      certified,
      items: certified?.certificate?.batch.items ?? itemsIn(first),
      attempts: group.filter((row) => row["hash"] !== null).map(attemptOf),
      included: state === "INCLUDED" ? inclusionOf(first) : null,
    };
  });
}

function attemptOf(row: Row): Attempt {
  return {
    hash: col.hexOf(row, "hash"),
    raw: col.bytesOf(row, "raw"),
    kind: attemptKindOf(row, "kind"),
    maxFeePerGasWei: col.bigintOf(row, "max_fee"),
    maxPriorityFeePerGasWei: col.bigintOf(row, "tip"),
    createdAtMs: col.timeMsOf(row, "created_at"),
    sentCount: col.numberOf(row, "sent_count"),
  };
}

function inclusionOf(row: Row): Slot["included"] {
  return {
    hash: col.hexOf(row, "receipt_hash"),
    blockNumber: col.bigintOf(row, "block_number"),
    blockHash: col.hexOf(row, "block_hash"),
  };
}

export function transitionOf(row: Row): SlotTransition {
  return {
    nonce: col.bigintOf(row, "nonce"),
    from: col.orNull(slotStateOf)(row, "from_state"),
    to: slotStateOf(row, "to_state"),
    leaderEpoch: col.bigintOf(row, "epoch"),
    blockNumber: col.bigintOrNull(row, "block_number"),
    reason: col.textOrNull(row, "reason"),
    atMs: col.timeMsOf(row, "at"),
  };
}

/**
 * Parses the certificate of results in the row's `body`.
 * @param column the column with the certificate's id
 */
export function certifiedIn(row: Row, column: string): CertifiedBatch | UnreadableBatch {
  const id = col.bytes32Of(row, column);
  const read = readCertificate(row["body"], "a stored certificate");
  if (!read.ok || read.value.batch.kind !== "results") return { id, certificate: null };
  const { batch, signatures } = read.value;
  return { id, certificate: { batch, signatures } };
}

/**
 * Extracts the results from a certificate's `body`, even if the rest is unreadable. The tables'
 * triggers guarantee that every submission with this nonce is among them, and those must be sent
 * again.
 */
function itemsIn({ body }: Row): readonly ResultItem[] {
  const listed = isRecord(body) ? body["items"] : null;
  const items: readonly unknown[] = Array.isArray(listed) ? listed : [];
  return items.flatMap((item) => {
    const [id, digits]: readonly unknown[] = Array.isArray(item) ? item : [];
    const [txId, value] = [parseTxId(id), parseWideValue(digits)];
    return txId.ok && value.ok ? [{ txId: txId.value, value: value.value }] : [];
  });
}

import {
  ATTEMPT_KINDS,
  type AttemptKind,
  parseTxId,
  parseValue,
  type ResultItem,
  readCertificate,
  SLOT_STATES,
  type SlotState,
  SUBMISSION_STATES,
  type SubmissionState,
} from "@quorate/core";
import type {
  Attempt,
  CertifiedBatch,
  Slot,
  SlotTransition,
  Submission,
  UnreadableBatch,
} from "@quorate/ports";

import {
  bigintOf,
  bigintOrNull,
  bytes32Of,
  bytes32OrNull,
  bytesOf,
  epochOf,
  hexOf,
  hexOrNull,
  numberOf,
  oneOf,
  type Row,
  textOf,
  timeMsOf,
  timeMsOrNull,
  txIdOf,
  valueOf,
} from "../row.ts";

/**
 * What is read of a submission `s` and its slot `l`. The hash and block are those that hold
 * the record: of finality, or of the inclusion so far.
 */
export const SUBMISSION_COLUMNS = `
  s.tx_id, s.key, s.value, s.trustee_epoch, s.decision_revision, s.state, s.nonce,
  s.certificate,
  CASE s.state WHEN 'FINALIZED' THEN s.finalized_tx WHEN 'INCLUDED' THEN l.receipt_hash END AS tx_hash,
  CASE s.state WHEN 'FINALIZED' THEN s.finalized_block WHEN 'INCLUDED' THEN l.block_number END AS block_number,
  s.tries, s.queued_at, s.finalized_at, s.confirmed_at, s.reason, s.seq`;

/** The slot that a submission `s` has. */
export const JOIN_SLOT = `
  LEFT JOIN slot l ON l.chain_id = s.chain_id AND l.sender = s.sender AND l.nonce = s.nonce`;

// One statement, so that slots and attempts are of one moment.
export const SLOT_WITH_ATTEMPTS = `
  SELECT l.sender, l.nonce, l.state, l.gas_limit, c.id AS certificate, c.body, l.receipt_hash, l.block_number, l.block_hash,
    a.hash, a.raw, a.kind, a.max_fee, a.tip, a.created_at, a.sent_count
  FROM slot l LEFT JOIN certificate c ON c.id = l.certificate
  LEFT JOIN attempt a
    ON a.chain_id = l.chain_id AND a.sender = l.sender AND a.nonce = l.nonce`;

export const submissionStateOf = (row: Row, column: string): SubmissionState =>
  oneOf(row, column, SUBMISSION_STATES);
export const slotStateOf = (row: Row, column: string): SlotState => oneOf(row, column, SLOT_STATES);
export const attemptKindOf = (row: Row, column: string): AttemptKind =>
  oneOf(row, column, ATTEMPT_KINDS);

export function submissionOf(row: Row): Submission {
  return {
    txId: txIdOf(row, "tx_id"),
    key: hexOf(row, "key"),
    value: valueOf(row, "value"),
    epoch: epochOf(row, "trustee_epoch"),
    decisionRevision: bigintOf(row, "decision_revision"),
    state: submissionStateOf(row, "state"),
    certificate: bytes32OrNull(row, "certificate"),
    nonce: bigintOrNull(row, "nonce"),
    txHash: hexOrNull(row, "tx_hash"),
    blockNumber: bigintOrNull(row, "block_number"),
    tries: numberOf(row, "tries"),
    queuedAtMs: timeMsOf(row, "queued_at"),
    finalizedAtMs: timeMsOrNull(row, "finalized_at"),
    confirmedAtMs: timeMsOrNull(row, "confirmed_at"),
    reason: row["reason"] === null ? null : textOf(row, "reason"),
    archivedAtMs: timeMsOrNull(row, "archived_at"),
  };
}

/** Folds rows of (slot, attempt), ordered by slot, into slots. */
export function slotsOf(rows: readonly Row[]): readonly Slot[] {
  const groups = Map.groupBy(rows, (row) => `${hexOf(row, "sender")}/${bigintOf(row, "nonce")}`);
  return [...groups.values()].map((group) => {
    const [first = {}] = group;
    const state = slotStateOf(first, "state");
    const certified = first["certificate"] === null ? null : certifiedIn(first, "certificate");
    return {
      nonce: bigintOf(first, "nonce"),
      state,
      gasLimit: bigintOf(first, "gas_limit"),
      certified,
      items: certified?.certificate?.batch.items ?? itemsIn(first),
      attempts: group.filter((row) => row["hash"] !== null).map(attemptOf),
      included: state === "INCLUDED" ? inclusionOf(first) : null,
    };
  });
}

function attemptOf(row: Row): Attempt {
  return {
    hash: hexOf(row, "hash"),
    raw: bytesOf(row, "raw"),
    kind: attemptKindOf(row, "kind"),
    maxFeePerGasWei: bigintOf(row, "max_fee"),
    maxPriorityFeePerGasWei: bigintOf(row, "tip"),
    createdAtMs: timeMsOf(row, "created_at"),
    sentCount: numberOf(row, "sent_count"),
  };
}

function inclusionOf(row: Row): Slot["included"] {
  return {
    hash: hexOf(row, "receipt_hash"),
    blockNumber: bigintOf(row, "block_number"),
    blockHash: hexOf(row, "block_hash"),
  };
}

export function transitionOf(row: Row): SlotTransition {
  return {
    nonce: bigintOf(row, "nonce"),
    from: row["from_state"] === null ? null : slotStateOf(row, "from_state"),
    to: slotStateOf(row, "to_state"),
    leaderEpoch: bigintOf(row, "epoch"),
    blockNumber: bigintOrNull(row, "block_number"),
    reason: row["reason"] === null ? null : textOf(row, "reason"),
    atMs: timeMsOf(row, "at"),
  };
}

/** The certificate of results in `body`. @param column has its id */
export function certifiedIn(row: Row, column: string): CertifiedBatch | UnreadableBatch {
  const id = bytes32Of(row, column);
  const read = readCertificate(row["body"], "a stored certificate");
  if (!read.ok || read.value.batch.kind !== "results") return { id, certificate: null };
  const { batch, signatures } = read.value;
  return { id, certificate: { batch, signatures } };
}

/**
 * The results that a `body` names, also where the rest of it can't be read: by the guards of the tables, whatever has its nonce
 * is among them, and must go again.
 */
function itemsIn({ body }: Row): readonly ResultItem[] {
  const isBatch = typeof body === "object" && body !== null && "items" in body;
  const items: readonly unknown[] = isBatch && Array.isArray(body.items) ? body.items : [];
  return items.flatMap((item) => {
    const [id, digits]: readonly unknown[] = Array.isArray(item) ? item : [];
    const [txId, value] = [parseTxId(id), parseValue(digits)];
    return txId.ok && value.ok ? [{ txId: txId.value, value: value.value }] : [];
  });
}

import { VIOLATION_TYPES } from "@quorate/core";
import type { BanRow, ReceiptRow, ViolationRow } from "@quorate/core/ports";

import * as col from "../row.ts";
import type { Queries } from "../session.ts";

const INSERT_VIOLATIONS = `
  INSERT INTO byzantine_violations
    (tx_id, peer_id, node_id, violation_type, grade, evidence_json, detected_at, verified, revision)
  SELECT tx_id, peer_id, node_id, violation_type, grade, evidence_json, detected_at, verified, revision
  FROM unnest(
    $1::text[], $2::text[], $3::text[], $4::text[], $5::text[],
    $6::jsonb[], $7::timestamptz[], $8::boolean[], $9::bigint[])
    WITH ORDINALITY AS new (tx_id, peer_id, node_id, violation_type, grade,
      evidence_json, detected_at, verified, revision, position)
  ORDER BY revision, position
  ON CONFLICT (tx_id, peer_id, violation_type) DO NOTHING
  RETURNING id, peer_id, node_id, violation_type, detected_at, verified, revision,
    evidence_json -> 'openedAtMs' AS opened_at_ms`;

export type NewViolation = Pick<
  ViolationRow,
  "peerId" | "nodeId" | "type" | "detectedAtMs" | "verified" | "revision"
> & {
  readonly id: bigint;
  /** For a missed deadline: when the missed id was opened. */
  readonly openedAtMs: number | undefined;
};

/**
 * Inserts violations.
 * @returns those that were not stored before, in revision order
 */
export async function insertViolations(
  tx: Queries,
  rows: readonly ViolationRow[],
): Promise<readonly NewViolation[]> {
  if (rows.length === 0) return [];
  const recorded = await tx.query("recording violations", INSERT_VIOLATIONS, [
    ...col.columnsOf(rows, "txId", "peerId", "nodeId", "type", "grade"),
    rows.map(({ evidenceJson }) => col.jsonParameter(evidenceJson)),
    rows.map(({ detectedAtMs }) => col.timeParameter(detectedAtMs)),
    ...col.columnsOf(rows, "verified", "revision"),
  ]);
  return recorded.map((row) => ({
    peerId: col.peerIdOf(row, "peer_id"),
    id: col.bigintOf(row, "id"),
    openedAtMs: typeof row["opened_at_ms"] === "number" ? row["opened_at_ms"] : undefined,
    nodeId: col.nodeIdOrNull(row, "node_id"),
    detectedAtMs: col.timeMsOf(row, "detected_at"),
    type: col.oneOf(VIOLATION_TYPES)(row, "violation_type"),
    verified: col.booleanOf(row, "verified"),
    revision: col.bigintOf(row, "revision"),
  }));
}

// A ban is replaced only by one that lasts longer, so replayed old evidence changes nothing.
const UPSERT_BANS = `
  INSERT INTO banned_peers AS b
    (peer_id, node_id, reason, grade, banned_at, evidence_json, revision, epoch)
  SELECT DISTINCT ON (peer_id) *
  FROM unnest(
    $1::text[], $2::text[], $3::text[], $4::text[], $5::timestamptz[], $6::jsonb[], $7::bigint[],
    $8::bigint[]) AS new (peer_id, node_id, reason, grade, banned_at, evidence_json, revision, epoch)
  ORDER BY peer_id, epoch DESC NULLS FIRST, revision
  ON CONFLICT (peer_id) DO UPDATE SET
    node_id = excluded.node_id, reason = excluded.reason, grade = excluded.grade,
    banned_at = excluded.banned_at, evidence_json = excluded.evidence_json,
    revision = excluded.revision, epoch = excluded.epoch
    WHERE b.epoch IS NOT NULL AND (excluded.epoch IS NULL OR excluded.epoch > b.epoch)`;

export async function upsertBans(tx: Queries, rows: readonly BanRow[]): Promise<void> {
  if (rows.length === 0) return;
  await tx.query("recording bans", UPSERT_BANS, [
    ...col.columnsOf(rows, "peerId", "nodeId"),
    rows.map(({ reason }) => col.textParameter(reason)),
    rows.map(({ grade }) => grade),
    rows.map(({ bannedAtMs }) => col.timeParameter(bannedAtMs)),
    rows.map(({ evidenceJson }) => col.jsonParameter(evidenceJson)),
    ...col.columnsOf(rows, "revision", "epoch"),
  ]);
}

// The conflict target is explicit. Otherwise an id sequence that lags behind its table would
// silently drop new refusal receipts.
const INSERT_RECEIPTS = `
  INSERT INTO discard_receipts (receipt, revision)
  SELECT * FROM unnest($1::jsonb[], $2::bigint[])
  ON CONFLICT ((receipt ->> 'nodeId'), (receipt ->> 'runStartedAtMs'), (receipt ->> 'sequence'))
  DO NOTHING`;

export async function insertReceipts(tx: Queries, rows: readonly ReceiptRow[]): Promise<void> {
  if (rows.length === 0) return;
  await tx.query("recording receipts", INSERT_RECEIPTS, [
    rows.map(({ receipt }) => JSON.stringify(receipt)),
    rows.map(({ revision }) => revision),
  ]);
}

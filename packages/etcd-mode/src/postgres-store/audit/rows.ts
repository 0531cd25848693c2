import { toBase64, VIOLATION_TYPES } from "@quorate/core";
import type { BanRow, PartRow, ReceiptRow, ViolationRow, VoteRow } from "@quorate/core/ports";

import * as col from "../row.ts";
import type { Queries } from "../session.ts";

// Inserts votes, skipping those already stored. Only new votes count for reputation, so a repeated
// batch or a reloaded etcd snapshot changes no score.
const INSERT_VOTES = `
  WITH added AS (
    INSERT INTO vote_history
      (tx_id, node_id, peer_id, epoch, value, signature, proof, issued_at, revision)
    SELECT
      tx_id, node_id, peer_id, epoch, value, decode(signature, 'base64'), proof, issued_at, revision
    FROM ROWS FROM (
      unnest($1::text[], $2::text[], $3::text[], $4::bigint[], $5::numeric[], $6::text[]),
      jsonb_array_elements($7::jsonb), unnest($8::timestamptz[], $9::bigint[]))
      AS new (tx_id, node_id, peer_id, epoch, value, signature, proof, issued_at, revision)
    ON CONFLICT (tx_id, node_id) DO NOTHING
    RETURNING peer_id, node_id, issued_at, revision
  ), per_peer AS (
    SELECT peer_id, max(node_id) AS node_id, count(*) AS votes, max(issued_at) AS last_seen
    FROM added GROUP BY peer_id ORDER BY peer_id
  ), counted AS (
    INSERT INTO node_reputation AS r (peer_id, node_id, total_votes, last_seen)
    SELECT peer_id, node_id, votes, last_seen FROM per_peer
    ON CONFLICT (peer_id) DO UPDATE SET
      node_id = excluded.node_id,
      total_votes = r.total_votes + excluded.total_votes,
      -- Before its first vote it is when the peer was noticed, which may be later than what it then signed.
      last_seen = CASE WHEN r.total_votes = 0 THEN excluded.last_seen
        ELSE GREATEST(r.last_seen, excluded.last_seen) END
  )
  SELECT peer_id, revision, min(issued_at) AS issued_at FROM added GROUP BY peer_id, revision`;

/** Records that a trustee has new votes in a revision, and when the earliest of them was issued. */
export type NewVotes = Pick<VoteRow, "peerId" | "revision" | "issuedAtMs">;

export async function insertVotes(
  tx: Queries,
  rows: readonly VoteRow[],
): Promise<readonly NewVotes[]> {
  if (rows.length === 0) return [];
  // The votes of one frame share their signature, so it is encoded once.
  const signatures = new Set(rows.map(({ signature }) => signature));
  const encoded = new Map(signatures.values().map((bytes) => [bytes, toBase64(bytes)]));
  const recorded = await tx.query("recording votes", INSERT_VOTES, [
    ...col.columnsOf(rows, "txId", "nodeId", "peerId", "epoch", "value"),
    col.arrayParameter(rows.map(({ signature }) => encoded.get(signature))),
    col.jsonListParameter(rows.map(({ proofJson }) => proofJson)),
    col.arrayParameter(rows.map(({ issuedAtMs }) => col.timeParameter(issuedAtMs))),
    ...col.columnsOf(rows, "revision"),
  ]);
  return recorded.map((row) => ({
    peerId: col.peerIdOf(row, "peer_id"),
    revision: col.bigintOf(row, "revision"),
    issuedAtMs: col.timeMsOf(row, "issued_at"),
  }));
}

// Inserts the Merkle proofs that several votes share (parts). Run this after inserting the votes: a
// proof is stored only if one of its votes is new, so there are never more proofs than votes.
const INSERT_PARTS = `
  INSERT INTO frame_part (signature, part, revision)
  SELECT new.* FROM ROWS FROM (unnest($1::bytea[]), jsonb_array_elements($2::jsonb), unnest($3::bigint[]))
    AS new (signature, part, revision),
    -- One lookup for each part, whatever the planner believes of the table.
    LATERAL (
      SELECT FROM jsonb_array_elements_text(part -> 'txIds') AS named (tx_id),
        LATERAL (SELECT revision FROM vote_history
          WHERE tx_id = named.tx_id AND node_id = part ->> 'nodeId' OFFSET 0) AS vote
      WHERE vote.revision = new.revision LIMIT 1) AS needed`;

export async function insertParts(tx: Queries, rows: readonly PartRow[]): Promise<void> {
  if (rows.length === 0) return;
  await tx.query("recording proofs of votes", INSERT_PARTS, [
    ...col.columnsOf(rows, "signature"),
    col.jsonListParameter(rows.map(({ partJson }) => partJson)),
    ...col.columnsOf(rows, "revision"),
  ]);
}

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

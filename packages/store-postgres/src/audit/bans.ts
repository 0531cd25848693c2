import type { BanRow } from "@quorate/ports";

import { jsonParameter, textParameter, timeParameter } from "../row.ts";
import type { Queries } from "../session.ts";
import type { Revised } from "./revised.ts";

// A ban gives way only to one that lasts longer, so that old evidence changes nothing when it comes again (R7).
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

export async function upsertBans(tx: Queries, rows: readonly Revised<BanRow>[]): Promise<void> {
  if (rows.length === 0) return;
  await tx.query("recording bans", UPSERT_BANS, [
    rows.map(({ peerId }) => peerId),
    rows.map(({ nodeId }) => nodeId),
    rows.map(({ reason }) => textParameter(reason)),
    rows.map(({ grade }) => grade),
    rows.map(({ bannedAtMs }) => timeParameter(bannedAtMs)),
    rows.map(({ evidenceJson }) => jsonParameter(evidenceJson)),
    rows.map(({ revision }) => revision),
    rows.map(({ epoch }) => epoch),
  ]);
}

import { VIOLATION_TYPES, type ViolationType } from "@quorate/core";
import type { ViolationRow } from "@quorate/ports";

import { bigintOf, booleanOf, jsonParameter, oneOf, type Row, timeParameter } from "../row.ts";
import type { Queries } from "../session.ts";
import { type Noticed, noticedOf } from "./noticed.ts";
import type { Revised } from "./revised.ts";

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
  RETURNING peer_id, node_id, violation_type, detected_at AS noticed_at, verified, revision`;

export interface NewViolation extends Noticed {
  readonly type: ViolationType;
  readonly verified: boolean;
  readonly revision: bigint;
}

/** @returns the ones that were not there before, in order of revision. */
export async function insertViolations(
  tx: Queries,
  rows: readonly Revised<ViolationRow>[],
): Promise<readonly NewViolation[]> {
  if (rows.length === 0) return [];
  const recorded = await tx.query("recording violations", INSERT_VIOLATIONS, [
    rows.map(({ txId }) => txId),
    rows.map(({ peerId }) => peerId),
    rows.map(({ nodeId }) => nodeId),
    rows.map(({ type }) => type),
    rows.map(({ grade }) => grade),
    rows.map(({ evidenceJson }) => jsonParameter(evidenceJson)),
    rows.map(({ detectedAtMs }) => timeParameter(detectedAtMs)),
    rows.map(({ verified }) => verified),
    rows.map(({ revision }) => revision),
  ]);
  return recorded.map((row) => ({
    ...noticedOf(row),
    type: typeOf(row),
    verified: booleanOf(row, "verified"),
    revision: bigintOf(row, "revision"),
  }));
}

function typeOf(row: Row): ViolationType {
  return oneOf(row, "violation_type", VIOLATION_TYPES);
}

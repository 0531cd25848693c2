import { gradeOf, VIOLATION_TYPES } from "@quorate/core";
import type { PastViolation, ViolationHistory } from "@quorate/core/ports";
import type { Pool } from "pg";
import * as col from "../row.ts";
import { Database } from "../session.ts";
import { absenceOf } from "./absences.ts";

/** Maximum rows that one page scans when filtering by trustee, which takes a few ms. */
const SCANNED_MAX = 2_000;

const COLUMNS = "id, tx_id, v.peer_id, node_id, violation_type, detected_at, verified";

const ALL = `SELECT ${COLUMNS} FROM byzantine_violations v WHERE id > $1 ORDER BY id LIMIT $2`;

// `OFFSET 0` is an optimization fence: it makes the planner look rows up by `tx_id`, whatever the
// statistics say.
const OF_ONE_ID = `
  SELECT ${COLUMNS} FROM (SELECT * FROM byzantine_violations WHERE tx_id = $3 OFFSET 0) v
  WHERE id > $1 ORDER BY id LIMIT $2`;

const ONE = `
  SELECT ${COLUMNS}, evidence_json FROM byzantine_violations v
  WHERE tx_id = $1 AND peer_id = $2 AND violation_type = $3 AND verified`;

const GROUPED = `
  (SELECT ${COLUMNS}, number, missed, last_missed_at, returned_at
    FROM absence, LATERAL (SELECT * FROM byzantine_violations WHERE id = first_violation OFFSET 0) v
    WHERE first_violation > $1 ORDER BY first_violation LIMIT $2)
  UNION ALL
  (SELECT ${COLUMNS}, NULL, NULL, NULL, NULL FROM byzantine_violations v
    WHERE violation_type <> 'SILENT_FAILURE' AND id > $1 ORDER BY id LIMIT $2)
  ORDER BY id LIMIT $2`;

/** Reads the violations in the schema that the pool was opened with. */
export function createViolationHistory(pool: Pool): ViolationHistory {
  const db = new Database(pool);
  return {
    list: async ({ txId, trustee, groupAbsences, after, limit }, options) => {
      const scanned = trustee === undefined ? limit : SCANNED_MAX;
      // Fetch one extra row, to tell whether there is another page.
      const page = [after ?? 0, scanned + 1];
      const doing = "listing violations";
      const rows =
        txId === undefined
          ? await db.rows(options, doing, groupAbsences ? GROUPED : ALL, page)
          : await db.rows(options, doing, OF_ONE_ID, [...page, txId]);

      const violations: PastViolation[] = [];
      let next = after;
      for (const [index, row] of rows.entries()) {
        if (index === scanned || violations.length === limit) return { violations, next };
        next = String(col.bigintOf(row, "id"));
        const isWanted = [undefined, row["node_id"], row["peer_id"]].includes(trustee);
        if (isWanted && col.booleanOf(row, "verified")) violations.push(violationOf(row));
      }
      return { violations, next: null };
    },
    read: async ({ txId, peerId, type }, options) => {
      const [row] = await db.rows(options, "reading a violation", ONE, [txId, peerId, type]);
      return row === undefined ? null : { ...violationOf(row), evidence: row["evidence_json"] };
    },
  };
}

function violationOf(row: col.Row): PastViolation {
  const type = col.oneOf(VIOLATION_TYPES)(row, "violation_type");
  return {
    txId: col.txIdOf(row, "tx_id"),
    peerId: col.peerIdOf(row, "peer_id"),
    nodeId: col.nodeIdOrNull(row, "node_id"),
    type,
    grade: gradeOf(type),
    detectedAtMs: col.timeMsOf(row, "detected_at"),
    ...(typeof row["number"] === "number" && { absence: absenceOf(row) }),
  };
}

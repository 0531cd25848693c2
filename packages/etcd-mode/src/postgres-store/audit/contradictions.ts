import type { PartRow, TransactionRow, VoteRow } from "@quorate/core/ports";
import { columnsOf, jsonParameter } from "../row.ts";
import type { Queries } from "../session.ts";
import { NEW_VOTES, partParameters } from "./votes.ts";

/**
 * An SQL condition: whether the new row `n` may replace the row `t` that was copied before etcd was
 * restored. A decided outcome must never change.
 */
export const MAY_FOLLOW = `(
  t.status NOT IN ('SUBMITTED', 'CONFIRMED', 'ABORTED_BYZANTINE')
  OR n.value IS NOT DISTINCT FROM t.value
    AND (n.status = t.status OR n.status = 'CONFIRMED' AND t.status = 'SUBMITTED'))`;

// Records ids whose outcome in a restored etcd contradicts the history. One that is undecided there
// is merely stale, and is not recorded.
const NOTE_TRANSACTIONS = `
  INSERT INTO history_contradiction (kind, tx_id, recorded, found, revision)
  SELECT 'transaction', n.tx_id,
    t.record || jsonb_build_object('status', t.status),
    n.record || jsonb_build_object('status', n.status), n.revision
  FROM unnest($1::text[], $2::text[], $3::numeric[], $4::jsonb[], $5::bigint[])
    AS n (tx_id, status, value, record, revision)
  JOIN transaction_history t ON t.tx_id = n.tx_id AND t.revision <= $6
  WHERE n.status IN ('SUBMITTED', 'CONFIRMED', 'ABORTED_BYZANTINE')
    AND NOT ${MAY_FOLLOW}
    -- Confirmed before, and being confirmed again.
    AND NOT (n.status = 'SUBMITTED' AND t.status = 'CONFIRMED' AND n.value = t.value)
  ORDER BY n.revision
  ON CONFLICT (kind, tx_id, node_id, found_md5) DO NOTHING`;

const NOTE_VOTES = `
  WITH ${NEW_VOTES}
  INSERT INTO history_contradiction (kind, tx_id, node_id, recorded, found, revision)
  SELECT 'vote', n.tx_id, n.node_id, t.proof, n.proof, n.revision
  FROM new_vote n,
    -- One lookup for each vote, however many votes the planner expects.
    LATERAL (SELECT proof, value, revision FROM vote_history
      WHERE tx_id = n.tx_id AND node_id = n.node_id OFFSET 0) t
  WHERE t.revision <= $4 AND t.value <> n.value
  ORDER BY n.revision
  ON CONFLICT (kind, tx_id, node_id, found_md5) DO NOTHING`;

/**
 * Records where these rows contradict rows that were copied before etcd was restored, whose
 * revisions go up to `offset`. Call it before the rows are stored.
 */
export async function noteContradictions(
  tx: Queries,
  offset: bigint,
  transactions: readonly TransactionRow[],
  votes: readonly (VoteRow | PartRow)[],
): Promise<void> {
  if (transactions.length > 0)
    await tx.query("noting contradictions", NOTE_TRANSACTIONS, [
      ...columnsOf(transactions, "txId", "status", "value"),
      transactions.map(({ recordJson }) => jsonParameter(recordJson)),
      transactions.map(({ revision }) => revision),
      offset,
    ]);
  if (votes.length > 0)
    await tx.query("noting contradicting votes", NOTE_VOTES, [...partParameters(votes), offset]);
}

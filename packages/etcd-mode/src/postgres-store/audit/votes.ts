import { toBase64 } from "@quorate/core";
import type { PartRow, VoteRow } from "@quorate/core/ports";
import * as col from "../row.ts";
import type { Queries } from "../session.ts";

// Votes are sent to PostgreSQL by frame, as the JSON of their parts, and it expands them into rows.
// A vote with a proof of its own is sent as a part of one vote, with the further field `proof`.

/**
 * Two common table expressions over the parameters of `partParameters`: the parts, and their votes
 * in the same order. Times are clamped, because any trustee can sign one that PostgreSQL rejects.
 */
export const NEW_VOTES = `
  new_part AS MATERIALIZED (
    SELECT part, peer_id, revision, part ->> 'nodeId' AS node_id, (part ->> 'epoch')::bigint AS epoch,
      decode(part ->> 'signature', 'base64') AS signature, part -> 'proof' AS own_proof
    FROM ROWS FROM (jsonb_array_elements($1::jsonb), unnest($2::text[], $3::bigint[]))
      AS sent (part, peer_id, revision)
  ), new_vote AS (
    SELECT tx_id, node_id, peer_id, epoch, value::numeric, signature,
      COALESCE(own_proof, jsonb_build_object('value', value, 'index', index)) AS proof,
      to_timestamp(ms / 1000) + ms % 1000 * interval '1 millisecond' AS issued_at, revision
    FROM new_part, LATERAL (
      SELECT tx_id, value, index,
        GREATEST(LEAST(issued_at_ms::bigint, ${col.TIME_MS_MAX}), ${col.TIME_MS_MIN}) AS ms
      FROM ROWS FROM (
        jsonb_array_elements_text(part -> 'txIds'), jsonb_array_elements_text(part -> 'values'),
        jsonb_array_elements(part -> 'indexes'), jsonb_array_elements_text(part -> 'issuedAtMs'))
        AS one (tx_id, value, index, issued_at_ms)
      OFFSET 0) AS vote
  )`;

export function partParameters(rows: readonly (VoteRow | PartRow)[]): unknown[] {
  const parts = rows.map((row) => (row.kind === "part" ? row.partJson : partJsonOf(row)));
  return [col.jsonListParameter(parts), ...col.columnsOf(rows, "peerId", "revision")];
}

function partJsonOf(row: VoteRow): string {
  const { nodeId, epoch, txId, value, issuedAtMs, signature, proofJson } = row;
  const columns = { txIds: [txId], values: [String(value)], issuedAtMs: [issuedAtMs] };
  const json = JSON.stringify({ nodeId, epoch, ...columns, signature: toBase64(signature) });
  return `${json.slice(0, -1)},"proof":${proofJson}}`;
}

// Inserts votes, skipping those already stored. Only new votes count for reputation, so a repeated
// batch or a reloaded etcd snapshot changes no score. A shared proof is stored only if one of its
// votes is new, so there are never more proofs than votes.
const INSERT_VOTES = `
  WITH ${NEW_VOTES}, added AS (
    INSERT INTO vote_history
      (tx_id, node_id, peer_id, epoch, value, signature, proof, issued_at, revision)
    SELECT * FROM new_vote
    ON CONFLICT (tx_id, node_id) DO NOTHING
    RETURNING peer_id, node_id, signature, issued_at, revision
  ), per_part AS (
    SELECT peer_id, node_id, signature, revision,
      count(*) AS votes, min(issued_at) AS first_seen, max(issued_at) AS last_seen
    FROM added GROUP BY peer_id, node_id, signature, revision
  ), shared AS (
    INSERT INTO frame_part (signature, part, revision)
    SELECT signature, part, revision FROM new_part
    WHERE own_proof IS NULL
      -- IS TRUE makes this a hash lookup. As a join, it could be planned as a nested loop.
      AND ((peer_id, signature, revision) IN (SELECT peer_id, signature, revision FROM per_part)) IS TRUE
  ), counted AS (
    INSERT INTO node_reputation AS r (peer_id, node_id, total_votes, last_seen)
    SELECT peer_id, max(node_id), sum(votes), max(last_seen)
    FROM per_part GROUP BY peer_id ORDER BY peer_id
    ON CONFLICT (peer_id) DO UPDATE SET
      node_id = excluded.node_id,
      total_votes = r.total_votes + excluded.total_votes,
      -- Before its first vote it is when the peer was noticed, which may be later than what it then signed.
      last_seen = CASE WHEN r.total_votes = 0 THEN excluded.last_seen
        ELSE GREATEST(r.last_seen, excluded.last_seen) END
  )
  SELECT peer_id, revision, min(first_seen) AS issued_at FROM per_part GROUP BY peer_id, revision`;

/** Records that a trustee has new votes in a revision, and when the earliest of them was issued. */
export type NewVotes = Pick<VoteRow, "peerId" | "revision" | "issuedAtMs">;

export async function insertVotes(
  tx: Queries,
  rows: readonly (VoteRow | PartRow)[],
): Promise<readonly NewVotes[]> {
  if (rows.length === 0) return [];
  const recorded = await tx.query("recording votes", INSERT_VOTES, partParameters(rows));
  return recorded.map((row) => ({
    peerId: col.peerIdOf(row, "peer_id"),
    revision: col.bigintOf(row, "revision"),
    issuedAtMs: col.timeMsOf(row, "issued_at"),
  }));
}

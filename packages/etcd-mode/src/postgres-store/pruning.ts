import type { AbortOptions, HistoryPruning, PruneQuery } from "@quorate/core/ports";
import type { Pool } from "pg";
import { numberOf } from "./row.ts";
import { Database } from "./session.ts";

// Deletes the signed transactions, state history and certificate bodies of old, final nonces. A
// certificate whose transaction failed is sent again with a new nonce, so a nonce is pruned only if
// no open nonce carries its certificate and all its results were confirmed before the cutoff.
// Subqueries force a key lookup for each result.
const PRUNE_DELIVERIES = `
  WITH old AS (
    SELECT chain_id, sender, nonce, certificate FROM slot l
    WHERE pruned_at IS NULL AND state NOT IN ('RESERVED', 'SIGNED', 'INCLUDED')
      AND created_at < now() - make_interval(secs => $1)
      AND NOT EXISTS (
        SELECT 1 FROM slot live
        WHERE live.state IN ('RESERVED', 'SIGNED', 'INCLUDED') AND live.certificate = l.certificate
        OFFSET 0)
      AND NOT EXISTS (
        SELECT 1
        FROM json_array_elements((SELECT body -> 'items' FROM certificate WHERE id = l.certificate)) AS item
        WHERE (
          SELECT confirmed_at IS NULL OR confirmed_at >= now() - make_interval(secs => $1)
          FROM submission WHERE tx_id = item ->> 0))
    ORDER BY created_at LIMIT $2 FOR UPDATE SKIP LOCKED
  ), attempts AS (
    DELETE FROM attempt WHERE (chain_id, sender, nonce) IN (SELECT chain_id, sender, nonce FROM old)
  ), transitions AS (
    DELETE FROM slot_history WHERE (chain_id, sender, nonce) IN (SELECT chain_id, sender, nonce FROM old)
  ), certificates AS (
    UPDATE certificate SET body = NULL WHERE id IN (SELECT certificate FROM old)
  ), slots AS (
    UPDATE slot SET pruned_at = now()
    WHERE (chain_id, sender, nonce) IN (SELECT chain_id, sender, nonce FROM old)
  )
  SELECT count(*) AS count FROM old`;

// Ids grow with time, so the oldest rows are found without an index on `recorded_at`.
const PRUNE_RECEIPTS = `
  WITH gone AS (
    DELETE FROM discard_receipts
    WHERE id = ANY (ARRAY(SELECT id FROM discard_receipts ORDER BY id LIMIT $2))
      AND recorded_at < now() - make_interval(secs => $1)
    RETURNING 1
  )
  SELECT count(*) AS count FROM gone`;

/** Deletes old deliveries and refusal receipts, in the schema that the pool was opened with. */
export function createHistoryPruning(pool: Pool): HistoryPruning {
  const db = new Database(pool);
  const prune = (doing: string, text: string, query: PruneQuery, options?: AbortOptions) =>
    db.transaction(options, async (tx) => {
      // The tables' triggers allow these deletions only in a transaction with this setting.
      await tx.query(doing, "SET LOCAL quorate.pruning = 'on'");
      const [row = {}] = await tx.query(doing, text, [query.olderThanMs / 1_000, query.limit]);
      return numberOf(row, "count");
    });
  return {
    pruneDeliveries: (...call) => prune("pruning deliveries", PRUNE_DELIVERIES, ...call),
    pruneReceipts: (...call) => prune("pruning receipts", PRUNE_RECEIPTS, ...call),
  };
}

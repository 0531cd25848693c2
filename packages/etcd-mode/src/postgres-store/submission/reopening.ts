import type { SubmissionStore } from "@quorate/core/ports";
import { READ_ADDITIONS_VERSION } from "../migrations.ts";
import { numberOf, txIdOf } from "../row.ts";
import { refused } from "../store-error.ts";
import { accountOf, type Calls, slotKey } from "./calls.ts";
import { freezeIn } from "./operator.ts";
import { IS_LOST, REOPENED } from "./rows.ts";

/** The number of the addition whose guards allow reopening. */
const ADDITION = 2;

// A nonce has no transaction if a third party used it while it was reserved, or if it is pruned.
const REOPEN_SLOTS = `
  UPDATE slot l
  SET state = CASE WHEN EXISTS (
      SELECT 1 FROM attempt WHERE chain_id = l.chain_id AND sender = l.sender AND nonce = l.nonce
    ) THEN 'SIGNED' ELSE 'RESERVED' END,
    receipt_hash = NULL, block_number = NULL, block_hash = NULL, receipt_status = NULL,
    pruned_at = NULL, epoch = $4, reason = ${REOPENED}
  WHERE chain_id = $1 AND sender = $2 AND nonce >= $3 AND NOT slot_is_live(state)`;

// Locks rows in id order, to avoid deadlocks with other statements that lock them in that order.
// A pruned certificate can't be stored again under its id, so its results are left out.
const REOPEN_RESULTS = `
  WITH lost AS (
    SELECT s.tx_id, s.sender = $2 AND EXISTS (
      SELECT 1 FROM slot
      WHERE chain_id = s.chain_id AND sender = s.sender AND nonce = s.nonce AND slot_is_live(state)
    ) AS keeps_nonce
    FROM submission s
    WHERE s.tx_id = ANY ($3::text[]) AND s.chain_id = $1 AND s.state = 'FINALIZED'
      AND NOT EXISTS (SELECT 1 FROM certificate WHERE id = s.certificate AND body IS NULL OFFSET 0)
    ORDER BY s.tx_id FOR UPDATE OF s
  )
  UPDATE submission s
  SET state = CASE WHEN keeps_nonce THEN 'ASSIGNED' WHEN certificate IS NULL THEN 'QUEUED' ELSE 'CERTIFIED' END,
    sender = CASE WHEN keeps_nonce THEN sender END,
    nonce = CASE WHEN keeps_nonce THEN nonce END,
    finalized_at = NULL, finalized_tx = NULL, confirmed_at = NULL,
    finalized_block = COALESCE(finalized_block, 0)
  FROM lost WHERE s.tx_id = lost.tx_id`;

const REOPENED_NONCES = `
  SELECT count(*) AS count FROM slot
  WHERE chain_id = $1 AND sender = $2 AND state IN ('RESERVED', 'SIGNED') AND reason = ${REOPENED}`;

// The states are listed, so that their index is used and no final row is read.
const LOST_RESULTS = `
  WITH lost AS MATERIALIZED (
    SELECT tx_id, seq FROM submission s
    WHERE s.state = ANY ('{QUEUED,CERTIFIED,ASSIGNED,INCLUDED,QUARANTINED}'::text[])
      AND s.chain_id = $1 AND ${IS_LOST}
  )
  SELECT tx_id, count(*) OVER () AS count FROM lost ORDER BY seq LIMIT $2`;

/** The store's calls for final nonces and results that the chain has lost. */
export function reopeningCalls(db: Calls) {
  return {
    reopen: (lease, { reason, fromNonce, txIds }, options) =>
      db.fenced(lease, options, async (tx, { frozen }) => {
        const [additions = {}] = await tx.query("reading the additions", READ_ADDITIONS_VERSION);
        if (numberOf(additions, "version") < ADDITION)
          throw refused(
            "the schema lacks the addition that allows reopening what the chain has lost: start a submitter once as the owner of the tables",
          );
        if (!frozen) await freezeIn(tx, lease, reason);
        // The tables' triggers let a final state go only in a transaction with this setting.
        await tx.query("allowing to reopen", "SET LOCAL quorate.reopening = 'on'");
        if (fromNonce !== null) {
          const parameters = [...slotKey(lease, fromNonce), lease.leaderEpoch];
          await tx.query("reopening nonces", REOPEN_SLOTS, parameters);
        }
        await tx.query("reopening results", REOPEN_RESULTS, [...accountOf(lease), txIds]);
      }),

    reopened: async (sender, limit, options) => {
      const [[nonces = {}], results] = await Promise.all([
        db.rows(options, "counting reopened nonces", REOPENED_NONCES, accountOf(sender)),
        db.rows(options, "reading lost results", LOST_RESULTS, [sender.chainId, limit]),
      ]);
      return {
        nonces: numberOf(nonces, "count"),
        results: results[0] === undefined ? 0 : numberOf(results[0], "count"),
        txIds: results.map((row) => txIdOf(row, "tx_id")),
      };
    },
  } satisfies Partial<SubmissionStore>;
}

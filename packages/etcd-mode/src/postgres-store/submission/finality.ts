import {
  carriesBatch,
  isLiveSlot,
  isOpenSubmission,
  type SubmissionState,
  type TxId,
} from "@quorate/core";
import type { FinalizedItem, SenderLease, SubmissionStore } from "@quorate/core/ports";

import { bytesOfHex, hexOf, hexOrNull, type Row, txIdOf } from "../row.ts";
import type { Queries } from "../session.ts";
import { refused } from "../store-error.ts";
import { type Calls, slotKey } from "./calls.ts";
import { attemptKindOf, slotStateOf, submissionStateOf } from "./rows.ts";

const LOCK_SLOT = `
  SELECT state, receipt_hash, certificate FROM slot
  WHERE chain_id = $1 AND sender = $2 AND nonce = $3
  FOR UPDATE`;

const SLOT_ATTEMPTS = `
  SELECT hash, kind FROM attempt WHERE chain_id = $1 AND sender = $2 AND nonce = $3`;

const INCLUDE_SLOT = `
  UPDATE slot
  SET state = 'INCLUDED', receipt_hash = $4, block_number = $5, block_hash = $6,
    receipt_status = $7, epoch = $8, reason = 'receipt in a canonical block'
  WHERE chain_id = $1 AND sender = $2 AND nonce = $3
    AND (state, receipt_hash, block_hash) IS DISTINCT FROM ('INCLUDED', $4::bytea, $6::bytea)`;

const REORG_SLOT = `
  UPDATE slot
  SET state = 'SIGNED', receipt_hash = NULL, block_number = NULL, block_hash = NULL,
    receipt_status = NULL, epoch = $4, reason = $5
  WHERE chain_id = $1 AND sender = $2 AND nonce = $3`;

// Locks rows in id order, to avoid deadlocks with other statements that lock them in that order.
const MOVE_SUBMISSIONS = `
  WITH moving AS (
    SELECT tx_id FROM submission
    WHERE chain_id = $1 AND sender = $2 AND nonce = $3 AND state = $4
    ORDER BY tx_id FOR UPDATE
  )
  UPDATE submission s SET state = $5 FROM moving WHERE s.tx_id = moving.tx_id`;

const FINALIZE_SLOT = `
  UPDATE slot
  SET state = $4, block_number = COALESCE($5, block_number), epoch = $6, reason = 'final'
  WHERE chain_id = $1 AND sender = $2 AND nonce = $3`;

const STRANGERS = `
  SELECT tx_id FROM unnest($1::text[]) AS tx_id
  WHERE tx_id NOT IN (
    SELECT item ->> 0 FROM certificate, json_array_elements(body -> 'items') AS item WHERE id = $2)`;

const LOCK_SLOT_SUBMISSIONS = `
  SELECT tx_id, state FROM submission
  WHERE chain_id = $1 AND sender = $2 AND nonce = $3
  ORDER BY tx_id FOR UPDATE`;

const FINALIZE_SUBMISSIONS = `
  UPDATE submission s
  SET state = 'FINALIZED', finalized_at = now(), finalized_block = $3, finalized_tx = item.hash
  FROM unnest($1::text[], $2::bytea[]) AS item (tx_id, hash)
  WHERE s.tx_id = item.tx_id`;

// Makes submissions ready to be sent with a new nonce. `seq` is unchanged, so they keep their place
// in the queue.
const SEND_AGAIN = `
  UPDATE submission
  SET state = 'CERTIFIED', sender = NULL, nonce = NULL, tries = tries + $2
  WHERE tx_id = ANY ($1::text[]) AND state IN ('ASSIGNED', 'INCLUDED')`;

// Run this before `SEND_AGAIN`, which then requeues only the submissions that were not quarantined.
const QUARANTINE_EXHAUSTED = `
  UPDATE submission
  SET state = 'QUARANTINED', reason = $3 || ', after ' || tries || ' earlier tries'
  WHERE tx_id = ANY ($1::text[]) AND tries >= $2`;

const QUARANTINE = `
  UPDATE submission SET state = 'QUARANTINED', reason = $2
  WHERE tx_id = ANY ($1::text[])`;

export const LOCK_SUBMISSION = `SELECT state FROM submission WHERE tx_id = $1 FOR UPDATE`;

/** The store's calls that record inclusion, reorgs and finality. */
export function finalityCalls(db: Calls) {
  return {
    markIncluded: (lease, nonce, { hash, blockNumber, blockHash, status }, options) =>
      db.fenced(lease, options, async (tx) => {
        const key = slotKey(lease, nonce);
        const [slot, attempts] = await Promise.all([
          lockSlot(tx, lease, nonce),
          tx.query("reading attempts", SLOT_ATTEMPTS, key),
        ]);
        const state = slotStateOf(slot, "state");
        if (!isLiveSlot(state)) {
          // The slot is already final. Repeating the call for the same transaction is a no-op, and
          // another transaction is an error.
          if (hexOrNull(slot, "receipt_hash") === hash) return;
          throw refused(`slot ${nonce} is ${state} and cannot be included by ${hash}`);
        }
        const mined = attempts.find((row) => hexOf(row, "hash") === hash);
        if (mined === undefined)
          throw refused(`transaction ${hash} is not an attempt of nonce ${nonce}`);
        const receipt = [bytesOfHex(hash), blockNumber, bytesOfHex(blockHash), status];
        // A reverted or cancelling transaction uses up the nonce but records nothing. Its results
        // stay ASSIGNED until that transaction is final.
        const records = carriesBatch(attemptKindOf(mined, "kind")) && status === "success";
        const [from, to] = records ? ["ASSIGNED", "INCLUDED"] : ["INCLUDED", "ASSIGNED"];
        await Promise.all([
          tx.query("including the slot", INCLUDE_SLOT, [...key, ...receipt, lease.leaderEpoch]),
          tx.query("moving submissions", MOVE_SUBMISSIONS, [...key, from, to]),
        ]);
      }),

    markReorged: (lease, nonce, reason, options) =>
      db.fenced(lease, options, async (tx) => {
        const state = slotStateOf(await lockSlot(tx, lease, nonce), "state");
        if (state === "SIGNED" || state === "RESERVED") return;
        if (state !== "INCLUDED")
          throw refused(`slot ${nonce} is ${state}, which a reorg cannot undo`);
        const key = slotKey(lease, nonce);
        await tx.query("marking the slot reorged", REORG_SLOT, [...key, lease.leaderEpoch, reason]);
        await tx.query("moving submissions", MOVE_SUBMISSIONS, [...key, "INCLUDED", "ASSIGNED"]);
      }),

    markFinalized: (lease, nonce, { state: to, blockNumber, items, requeuesMax }, options) =>
      db.fenced(lease, options, async (tx) => {
        const slot = await lockSlot(tx, lease, nonce);
        const state = slotStateOf(slot, "state");
        // Idempotent: the slot and its items were finalized in one transaction, so nothing is left
        // to do.
        if (state === to) return;
        if (!isLiveSlot(state)) throw refused(`slot ${nonce} is ${state} and cannot become ${to}`);
        if (state === "RESERVED" && to !== "FINALIZED_FOREIGN")
          throw refused(`slot ${nonce} was never signed and cannot become ${to}`);
        const moving = await itemsToMove(tx, lease, nonce, items, slot["certificate"]);
        const final = [...slotKey(lease, nonce), to, blockNumber, lease.leaderEpoch];
        await Promise.all([
          tx.query("finalizing the slot", FINALIZE_SLOT, final),
          finalizeItems(tx, moving, blockNumber),
        ]);
        const became = `nonce ${nonce} became ${to}`;
        const again = idsOf(moving, "again");
        if (again.length > 0) {
          // Quarantine results that were requeued `requeuesMax` times, since another nonce is
          // unlikely to help.
          const exhausted = [again, requeuesMax, `${became} without recording it`];
          if (requeuesMax !== null) await tx.query("giving up", QUARANTINE_EXHAUSTED, exhausted);
          await tx.query("sending again", SEND_AGAIN, [again, requeuesMax === null ? 0 : 1]);
        }
        const wrong = idsOf(moving, "quarantine");
        if (wrong.length > 0)
          await tx.query("quarantining", QUARANTINE, [wrong, `found when ${became}`]);
      }),

    markAlreadyRecorded: (lease, txId, blockNumber, options) =>
      db.fenced(lease, options, async (tx) => {
        if (await isAlready(tx, txId, "FINALIZED")) return;
        await finalizeItems(tx, [{ txId, outcome: "finalized", txHash: null }], blockNumber);
      }),

    quarantine: (lease, txId, reason, options) =>
      db.fenced(lease, options, async (tx) => {
        if (await isAlready(tx, txId, "QUARANTINED")) return;
        await tx.query("quarantining", QUARANTINE, [[txId], reason]);
      }),
  } satisfies Partial<SubmissionStore>;
}

/**
 * Locks a nonce's row in the `slot` table, inside the caller's transaction. A missing row is a bug
 * in the caller.
 */
async function lockSlot(tx: Queries, lease: SenderLease, nonce: bigint): Promise<Row> {
  const [row] = await tx.query("locking the slot", LOCK_SLOT, slotKey(lease, nonce));
  if (row === undefined) throw refused(`nonce ${nonce} has no slot`);
  return row;
}

/**
 * The outcomes to apply to a slot's open submissions. Submissions that were settled or quarantined
 * meanwhile are skipped. Throws if `items` omits an open submission, which would otherwise wait for
 * ever.
 */
async function itemsToMove(
  tx: Queries,
  lease: SenderLease,
  nonce: bigint,
  items: readonly FinalizedItem[],
  certificate: unknown,
): Promise<readonly FinalizedItem[]> {
  const outcomes = new Map(items.map((item) => [item.txId, item]));
  const ids = [...outcomes.keys()];
  const [strangers, rows] = await Promise.all([
    tx.query("reading the batch", STRANGERS, [ids, certificate]),
    tx.query("locking submissions", LOCK_SLOT_SUBMISSIONS, slotKey(lease, nonce)),
  ]);
  for (const row of strangers)
    throw refused(`submission ${txIdOf(row, "tx_id")} is not in the batch of nonce ${nonce}`);
  return rows
    .filter((row) => isOpenSubmission(submissionStateOf(row, "state")))
    .map((row) => {
      const txId = txIdOf(row, "tx_id");
      const outcome = outcomes.get(txId);
      if (outcome === undefined)
        throw refused(`no outcome was given for ${txId} in the batch of nonce ${nonce}`);
      return outcome;
    });
}

async function finalizeItems(
  tx: Queries,
  items: readonly FinalizedItem[],
  blockNumber: bigint | null,
): Promise<void> {
  const finalized = items.filter(({ outcome }) => outcome === "finalized");
  if (finalized.length === 0) return;
  await tx.query("finalizing submissions", FINALIZE_SUBMISSIONS, [
    finalized.map(({ txId }) => txId),
    finalized.map(({ txHash }) => (txHash === null ? null : bytesOfHex(txHash))),
    blockNumber,
  ]);
}

function idsOf(items: readonly FinalizedItem[], wanted: FinalizedItem["outcome"]): readonly TxId[] {
  return items.filter(({ outcome }) => outcome === wanted).map(({ txId }) => txId);
}

/**
 * Locks a submission, and returns whether it already has the state `wanted`. Throws if it is in
 * another state that is not open.
 */
async function isAlready(tx: Queries, txId: TxId, wanted: SubmissionState): Promise<boolean> {
  const [row] = await tx.query("locking a submission", LOCK_SUBMISSION, [txId]);
  if (row === undefined) throw refused(`there is no submission ${txId}`);
  const state = submissionStateOf(row, "state");
  if (state !== wanted && !isOpenSubmission(state)) throw refused(`submission ${txId} is ${state}`);
  return state === wanted;
}

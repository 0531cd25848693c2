import { isLiveSlot, isOpenSubmission, type SubmissionState, type TxId } from "@quorate/core";
import type {
  AbortOptions,
  FencedOutcome,
  FinalizedItem,
  SenderLease,
  SubmissionStore,
} from "@quorate/ports";
import type { Pool } from "pg";

import { bytesOfHex, txIdOf } from "../row.ts";
import type { Queries } from "../session.ts";
import { refused } from "../store-error.ts";
import { lockSlot, slotKey } from "./inclusion.ts";
import { fenced } from "./lease.ts";
import { slotStateOf } from "./slots.ts";
import { submissionStateOf } from "./submission-row.ts";

type Final = Parameters<SubmissionStore["markFinalized"]>[2];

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

// seq stays: who waited longest is first again.
const SEND_AGAIN = `
  UPDATE submission
  SET state = 'CERTIFIED', sender = NULL, nonce = NULL, tries = tries + $2
  WHERE tx_id = ANY ($1::text[]) AND state IN ('ASSIGNED', 'INCLUDED')`;

// Before the others go again: what it leaves open may.
const QUARANTINE_EXHAUSTED = `
  UPDATE submission
  SET state = 'QUARANTINED', reason = $3 || ', after ' || tries || ' earlier tries'
  WHERE tx_id = ANY ($1::text[]) AND tries >= $2`;

const QUARANTINE = `
  UPDATE submission SET state = 'QUARANTINED', reason = $2
  WHERE tx_id = ANY ($1::text[])`;

const LOCK_SUBMISSION = `SELECT state FROM submission WHERE tx_id = $1 FOR UPDATE`;

export async function markFinalized(
  pool: Pool,
  lease: SenderLease,
  nonce: bigint,
  final: Final,
  options: AbortOptions,
): Promise<FencedOutcome> {
  return fenced(pool, lease, options, async (tx) => {
    const slot = await lockSlot(tx, lease, nonce);
    const state = slotStateOf(slot, "state");
    // Slot and items moved in one transaction, so a slot that is final needs nothing more.
    if (state === final.state) return;
    if (!isLiveSlot(state)) {
      throw refused(`slot ${nonce} is ${state} and cannot become ${final.state}`);
    }
    if (state === "RESERVED" && final.state !== "FINALIZED_FOREIGN") {
      throw refused(`slot ${nonce} was never signed and cannot become ${final.state}`);
    }
    const moving = await settle(tx, lease, nonce, final.items, slot["certificate"]);
    await tx.query("finalizing the slot", FINALIZE_SLOT, [
      ...slotKey(lease, nonce),
      final.state,
      final.blockNumber,
      lease.leaderEpoch,
    ]);
    await finalizeItems(tx, moving, final.blockNumber);
    const became = `nonce ${nonce} became ${final.state}`;
    const { requeuesMax } = final;
    if (requeuesMax !== null)
      await quarantineExhausted(tx, moving, requeuesMax, `${became} without recording it`);
    await sendAgain(tx, moving, requeuesMax === null ? 0 : 1);
    await quarantineItems(tx, moving, `found when ${became}`);
  });
}

/**
 * The items that are to move. One that was settled or quarantined meanwhile stays
 * as it is; one of the slot that `items` forgets would wait for ever, so that is refused.
 */
async function settle(
  tx: Queries,
  lease: SenderLease,
  nonce: bigint,
  items: readonly FinalizedItem[],
  certificate: unknown,
): Promise<readonly FinalizedItem[]> {
  const outcomes = new Map(items.map((item) => [item.txId, item]));
  const ids = [...outcomes.keys()];
  const strangers = await tx.query("reading the batch", STRANGERS, [ids, certificate]);
  for (const row of strangers)
    throw refused(`submission ${txIdOf(row, "tx_id")} is not in the batch of nonce ${nonce}`);
  const rows = await tx.query("locking submissions", LOCK_SLOT_SUBMISSIONS, slotKey(lease, nonce));
  return rows
    .filter((row) => isOpenSubmission(submissionStateOf(row, "state")))
    .map((row) => {
      const txId = txIdOf(row, "tx_id");
      const outcome = outcomes.get(txId);
      if (outcome === undefined) throw refused(`nothing is said of ${txId} in nonce ${nonce}`);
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

/** What has gone again that often will not be helped by another nonce. */
async function quarantineExhausted(
  tx: Queries,
  items: readonly FinalizedItem[],
  requeuesMax: number,
  reason: string,
): Promise<void> {
  const ids = idsOf(items, "again");
  if (ids.length === 0) return;
  await tx.query("giving up on submissions", QUARANTINE_EXHAUSTED, [ids, requeuesMax, reason]);
}

function idsOf(items: readonly FinalizedItem[], wanted: FinalizedItem["outcome"]): readonly TxId[] {
  return items.filter(({ outcome }) => outcome === wanted).map(({ txId }) => txId);
}

async function sendAgain(
  tx: Queries,
  items: readonly FinalizedItem[],
  tries: 0 | 1,
): Promise<void> {
  const ids = idsOf(items, "again");
  if (ids.length === 0) return;
  await tx.query("letting certificates go again", SEND_AGAIN, [ids, tries]);
}

async function quarantineItems(
  tx: Queries,
  items: readonly FinalizedItem[],
  reason: string,
): Promise<void> {
  const ids = idsOf(items, "quarantine");
  if (ids.length === 0) return;
  await tx.query("quarantining", QUARANTINE, [ids, reason]);
}

export async function markAlreadyRecorded(
  pool: Pool,
  lease: SenderLease,
  txId: TxId,
  blockNumber: bigint,
  options: AbortOptions,
): Promise<FencedOutcome> {
  return fenced(pool, lease, options, async (tx) => {
    const state = await lockSubmission(tx, txId);
    if (state === "FINALIZED") return;
    if (!isOpenSubmission(state)) throw refused(`submission ${txId} is ${state}`);
    const item = { txId, outcome: "finalized", txHash: null } as const;
    await finalizeItems(tx, [item], blockNumber);
  });
}

export async function quarantine(
  pool: Pool,
  lease: SenderLease,
  txId: TxId,
  reason: string,
  options: AbortOptions,
): Promise<FencedOutcome> {
  return fenced(pool, lease, options, async (tx) => {
    const state = await lockSubmission(tx, txId);
    if (state === "QUARANTINED") return;
    if (!isOpenSubmission(state)) throw refused(`submission ${txId} is ${state}`);
    await quarantineItems(tx, [{ txId, outcome: "quarantine", txHash: null }], reason);
  });
}

async function lockSubmission(tx: Queries, txId: TxId): Promise<SubmissionState> {
  const [row] = await tx.query("locking a submission", LOCK_SUBMISSION, [txId]);
  if (row === undefined) throw refused(`there is no submission ${txId}`);
  return submissionStateOf(row, "state");
}

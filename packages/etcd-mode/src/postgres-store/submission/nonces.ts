import { type AttemptKind, assert, clipText, equalBytes, isLiveSlot } from "@quorate/core";
import type {
  AbortOptions,
  NewAttempt,
  SenderLease,
  Slot,
  SubmissionStore,
  TakeRefusal,
  TakeRequest,
} from "@quorate/core/ports";
import { bigintOf, booleanOf, bytesOf, bytesOfHex, numberOf } from "../row.ts";
import type { Queries } from "../session.ts";
import { lasting, refused } from "../store-error.ts";
import { accountOf, type Calls, type LockedSender, slotKey } from "./calls.ts";
import { SLOT_WITH_ATTEMPTS, slotStateOf, slotsOf } from "./rows.ts";

/** The gas of a plain transfer, which is sent to fill a gap in the nonces. */
const GAPFILL_GAS_LIMIT = 21_000n;
/** Maximum stored length of a broadcast's outcome. */
const OUTCOME_CHARS_MAX = 300;

// Only unmined transactions count towards the limit of open nonces, because only they take up the
// account's few places in the mempools. Mined ones may wait minutes for finality.
const COUNT_UNMINED = `
  SELECT count(*) AS unmined FROM slot
  WHERE chain_id = $1 AND sender = $2 AND state IN ('RESERVED', 'SIGNED')`;

// Locks rows in id order, to avoid deadlocks with other statements that lock them in that order.
const CLAIM = `
  SELECT tx_id FROM submission
  WHERE chain_id = $1 AND certificate = $2 AND state = 'CERTIFIED'
  ORDER BY tx_id FOR UPDATE`;

const INSERT_SLOT = `
  INSERT INTO slot (chain_id, sender, nonce, certificate, state, gas_limit, epoch, reason)
  VALUES ($1, $2, $3, $4, $5, $6, $7, $8)`;

const ASSIGN_SUBMISSIONS = `
  UPDATE submission SET state = 'ASSIGNED', sender = $2, nonce = $3
  WHERE chain_id = $1 AND certificate = $4 AND state = 'CERTIFIED'
  RETURNING tx_id`;

const TAKE_NONCE = `
  UPDATE sender SET next_nonce = next_nonce + 1
  WHERE chain_id = $1 AND address = $2 AND epoch = $4 AND next_nonce = $3
  RETURNING next_nonce`;

const ONE_SLOT = `${SLOT_WITH_ATTEMPTS}
  WHERE l.chain_id = $1 AND l.sender = $2 AND l.nonce = $3
  ORDER BY a.seq`;

const INSERT_ATTEMPT = `
  INSERT INTO attempt (chain_id, sender, nonce, hash, kind, raw, max_fee, tip, epoch)
  VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)`;

const FIND_ATTEMPT = `
  SELECT nonce, raw FROM attempt WHERE chain_id = $1 AND sender = $2 AND hash = $3`;

const FIND_SLOT = `
  SELECT state, certificate IS NOT NULL AS carries_batch
  FROM slot WHERE chain_id = $1 AND sender = $2 AND nonce = $3`;

const SIGN_SLOT = `
  UPDATE slot SET state = 'SIGNED', epoch = $4, reason = 'signed'
  WHERE chain_id = $1 AND sender = $2 AND nonce = $3`;

const NOTE_SENT = `
  UPDATE attempt
  SET sent_count = sent_count + 1, last_sent_at = now(), last_outcome = $2
  WHERE hash = $1`;

/**
 * The store's calls that allocate a nonce and store its signed transactions, which must be durable
 * before any send.
 */
export function nonceCalls(db: Calls) {
  return {
    assign: async (lease, request, options) => {
      const taken = await take(db, lease, request, options, request.sign);
      return "kind" in taken ? taken : { kind: "assigned", slot: taken };
    },

    reserve: async (lease, request, options) => {
      const taken = await take(db, lease, request, options, null);
      return "kind" in taken ? taken : { kind: "reserved", slot: taken };
    },

    addAttempt: (lease, nonce, attempt, options) =>
      db.fenced(lease, options, async (tx, sender) => {
        if (await isStored(tx, lease, nonce, attempt)) return;
        await prepareSlot(tx, lease, sender, nonce, attempt);
        await insertAttempt(tx, lease, nonce, attempt);
      }),

    noteSent: async (hash, outcome, options) => {
      const parameters = [bytesOfHex(hash), clipText(outcome, OUTCOME_CHARS_MAX)];
      await db.rows(options, "noting a send", NOTE_SENT, parameters);
    },
  } satisfies Partial<SubmissionStore>;
}

/**
 * Assigns the next nonce to a signed batch of results. A retry after a lost reply is safe: if the
 * first try committed, the results are no longer CERTIFIED, and `liveSlots` returns the nonce.
 * @param sign null to only reserve the nonce, for a signer that is too slow to call within a
 * transaction
 */
async function take(
  db: Calls,
  lease: SenderLease,
  { batch, windowMax, gasLimit, nonce: wanted }: TakeRequest,
  options: AbortOptions | undefined,
  sign: ((nonce: bigint) => Promise<Omit<NewAttempt, "kind">>) | null,
): Promise<Slot | TakeRefusal> {
  const certificate = bytesOfHex(batch);
  const done = await db.underLease(lease, options, async (tx, { frozen, nextNonce: nonce }) => {
    if (frozen) return { kind: "frozen" } as const;
    if ((wanted ?? nonce) !== nonce) return { kind: "nonce-moved" } as const;
    const [[window = {}], claimed] = await Promise.all([
      tx.query("counting unmined slots", COUNT_UNMINED, accountOf(lease)),
      tx.query("claiming a batch", CLAIM, [lease.chainId, certificate]),
    ]);
    if (numberOf(window, "unmined") >= windowMax) return { kind: "window-full" } as const;
    if (claimed.length === 0) return { kind: "nothing-certified" } as const;
    const signed = sign === null ? null : await sign(nonce);
    const key = slotKey(lease, nonce);
    const [state, reason] = signed === null ? ["RESERVED", "reserved"] : ["SIGNED", "assigned"];
    const slot = [...key, certificate, state, gasLimit, lease.leaderEpoch, reason];
    const [, moved, taken] = await Promise.all([
      tx.query("inserting the slot", INSERT_SLOT, slot),
      tx.query("assigning submissions", ASSIGN_SUBMISSIONS, [...key, certificate]),
      tx.query("taking the nonce", TAKE_NONCE, [...key, lease.leaderEpoch]),
      signed && insertAttempt(tx, lease, nonce, { ...signed, kind: "ORIGINAL" }),
    ]);
    assert(moved.length === claimed.length, "every claimed row is locked and so still CERTIFIED");
    assert(taken.length === 1, "the sender row is locked and so still ours");
    return { kind: "committed", nonce, raw: signed?.raw } as const;
  });
  if (done.kind !== "committed") return done;
  // Read the slot back after the commit, so that only bytes that are durably stored are ever sent.
  const { nonce, raw } = done;
  const [slot] = slotsOf(await db.rows(options, "reading a slot", ONE_SLOT, slotKey(lease, nonce)));
  const stored = slot?.attempts[0]?.raw;
  const isSame = raw === undefined || (stored !== undefined && equalBytes(stored, raw));
  if (slot !== undefined && isSame) return slot;
  const text = `slot ${nonce} differs from what was just committed`;
  throw lasting("CORRUPT", text);
}

/**
 * Whether this exact signed transaction is already stored, which means that the call is a retry.
 */
async function isStored(
  tx: Queries,
  lease: SenderLease,
  nonce: bigint,
  attempt: NewAttempt,
): Promise<boolean> {
  const parameters = [...accountOf(lease), bytesOfHex(attempt.hash)];
  const [row] = await tx.query("looking for the attempt", FIND_ATTEMPT, parameters);
  if (row === undefined) return false;
  if (bigintOf(row, "nonce") === nonce && equalBytes(bytesOf(row, "raw"), attempt.raw)) return true;
  throw refused(`attempt ${attempt.hash} is stored with other bytes or another nonce`);
}

/**
 * Throws unless the nonce's state allows this kind of transaction. An ORIGINAL transaction moves a
 * RESERVED nonce to SIGNED.
 */
async function prepareSlot(
  tx: Queries,
  lease: SenderLease,
  sender: LockedSender,
  nonce: bigint,
  { kind }: NewAttempt,
): Promise<void> {
  const key = slotKey(lease, nonce);
  const [slot] = await tx.query("looking for the slot", FIND_SLOT, key);
  if (slot === undefined) return openGap(tx, lease, sender, nonce, kind);
  const state = slotStateOf(slot, "state");
  if (!isLiveSlot(state)) throw refused(`slot ${nonce} is final and accepts no more attempts`);
  if ((kind === "ORIGINAL") !== (state === "RESERVED")) {
    throw refused(`slot ${nonce} is ${state} and accepts no ${kind} attempt`);
  }
  if (kind === "GAPFILL" && booleanOf(slot, "carries_batch")) {
    throw refused(`slot ${nonce} carries a batch and accepts no ${kind} attempt`);
  }
  if (state === "RESERVED") {
    await tx.query("marking the slot signed", SIGN_SLOT, [...key, lease.leaderEpoch]);
  }
}

/**
 * Creates the row for a skipped nonce, which only a GAPFILL transaction may do. A nonce is skipped
 * if the next nonce was raised past pending transactions that the mempool later dropped.
 */
async function openGap(
  tx: Queries,
  lease: SenderLease,
  sender: LockedSender,
  nonce: bigint,
  kind: AttemptKind,
): Promise<void> {
  if (kind !== "GAPFILL") throw refused(`nonce ${nonce} has no slot to add a ${kind} to`);
  if (nonce >= sender.nextNonce)
    throw refused(`nonce ${nonce} was never reserved, so it is not a gap`);
  const reason = "a nonce nobody used is filled";
  const slot = [null, "SIGNED", GAPFILL_GAS_LIMIT, lease.leaderEpoch, reason];
  await tx.query("opening a slot for the gap", INSERT_SLOT, [...slotKey(lease, nonce), ...slot]);
}

/** Stores signed bytes inside the caller's transaction. */
async function insertAttempt(
  tx: Queries,
  lease: SenderLease,
  nonce: bigint,
  attempt: NewAttempt,
): Promise<void> {
  const { hash, kind, raw, maxFeePerGasWei, maxPriorityFeePerGasWei } = attempt;
  const signed = [bytesOfHex(hash), kind, raw, maxFeePerGasWei, maxPriorityFeePerGasWei];
  const parameters = [...slotKey(lease, nonce), ...signed, lease.leaderEpoch];
  await tx.query("storing the signed attempt", INSERT_ATTEMPT, parameters);
}

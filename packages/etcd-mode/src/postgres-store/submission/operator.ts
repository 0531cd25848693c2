import type { Sender, SubmissionStore } from "@quorate/core/ports";
import { bigintOf, booleanOf, type Row, textOf } from "../row.ts";
import type { Queries } from "../session.ts";
import { accountOf, type Calls } from "./calls.ts";
import { LOCK_SUBMISSION } from "./finality.ts";

// Takes the sender's row lock, so that a freeze waits for the leader's current transaction, and no
// nonce is allocated after it.
const LOCK_FROZEN = `
  SELECT frozen, frozen_reason FROM sender
  WHERE chain_id = $1 AND address = $2 FOR UPDATE`;

const FREEZE = `
  UPDATE sender SET frozen = true, frozen_reason = $3, frozen_at = now()
  WHERE chain_id = $1 AND address = $2`;

const UNFREEZE = `
  UPDATE sender SET frozen = false, frozen_reason = NULL, frozen_at = NULL
  WHERE chain_id = $1 AND address = $2`;

// Lowers the next nonce. The table's trigger allows that only while the sender is frozen, together
// with a new fencing token, and not below a nonce that is already stored.
const LOWER_NONCE = `
  UPDATE sender SET epoch = epoch + 1, next_nonce = LEAST(next_nonce, GREATEST($3::numeric, (
    SELECT COALESCE(max(nonce) + 1, 0) FROM slot WHERE chain_id = $1 AND sender = $2)))
  WHERE chain_id = $1 AND address = $2 AND frozen
  RETURNING next_nonce`;

const IS_ARCHIVED = `SELECT 1 FROM submission_archive WHERE tx_id = $1`;

const RELEASE = `
  UPDATE submission
  SET state = 'QUEUED', reason = NULL, certificate = NULL, sender = NULL, nonce = NULL
  WHERE tx_id = $1`;

const LOGGING = "writing the operator's log";
const LOG = `INSERT INTO operator_log (action, subject, by, reason) VALUES ($1, $2, $3, $4)`;

/** The store's calls for an operator's actions. Each action is logged in the same transaction. */
export function operatorCalls(db: Calls) {
  return {
    freeze: (sender, reason, options) =>
      db.transaction(options, async (tx) => {
        const row = await lockFrozen(tx, sender);
        if (row !== undefined && !booleanOf(row, "frozen")) await freezeIn(tx, sender, reason);
        return row !== undefined;
      }),

    unfreeze: (sender, by, options) =>
      db.transaction(options, async (tx) => {
        const row = await lockFrozen(tx, sender);
        if (row === undefined || !booleanOf(row, "frozen")) return row !== undefined;
        await tx.query("unfreezing the sender", UNFREEZE, accountOf(sender));
        await tx.query(LOGGING, LOG, [
          "UNFREEZE",
          subjectOf(sender),
          by,
          textOf(row, "frozen_reason"),
        ]);
        return true;
      }),

    lowerNonce: (sender, floor, by, options) =>
      db.transaction(options, async (tx) => {
        // Lock the sender's row first, so that no nonce is assigned while the existing ones are
        // read.
        await lockFrozen(tx, sender);
        const parameters = [...accountOf(sender), floor];
        const [row] = await tx.query("lowering the nonce", LOWER_NONCE, parameters);
        if (row === undefined) return null;
        const next = bigintOf(row, "next_nonce");
        await tx.query(LOGGING, LOG, ["LOWER", subjectOf(sender), by, `the next nonce is ${next}`]);
        return next;
      }),

    release: (txId, by, reason, options) =>
      db.transaction(options, async (tx) => {
        const [row] = await tx.query("locking a submission", LOCK_SUBMISSION, [txId]);
        if (row === undefined) {
          const archived = await tx.query("searching the archive", IS_ARCHIVED, [txId]);
          return archived.length > 0 ? "not-quarantined" : "unknown";
        }
        if (textOf(row, "state") !== "QUARANTINED") return "not-quarantined";
        await tx.query("releasing a submission", RELEASE, [txId]);
        await tx.query(LOGGING, LOG, ["RELEASE", txId, by, reason]);
        return "released";
      }),
  } satisfies Partial<SubmissionStore>;
}

/** Freezes a sender that the caller's transaction has locked, and that is not frozen yet. */
export async function freezeIn(tx: Queries, sender: Sender, reason: string): Promise<void> {
  await tx.query("freezing the sender", FREEZE, [...accountOf(sender), reason]);
  await tx.query(LOGGING, LOG, ["FREEZE", subjectOf(sender), null, reason]);
}

async function lockFrozen(tx: Queries, sender: Sender): Promise<Row | undefined> {
  return (await tx.query("locking the sender", LOCK_FROZEN, accountOf(sender)))[0];
}

function subjectOf({ chainId, address }: Sender): string {
  return `${chainId}/${address}`;
}

import { LIMITS } from "@quorate/core";
import type { SubmissionStore } from "@quorate/core/ports";

import { bigintOf, booleanOf, textOf, timeMsOf } from "../row.ts";
import { refused } from "../store-error.ts";
import { accountOf, type Calls } from "./calls.ts";

// Takes over as an account's leader. GREATEST ensures that the next nonce can rise but never fall.
// The upsert waits for the previous leader's open transaction, so the new leader sees all that it
// committed.
const BECOME_LEADER = `
  INSERT INTO sender (chain_id, address, epoch, next_nonce) VALUES ($1, $2, 1, $3)
  ON CONFLICT (chain_id, address) DO UPDATE
    SET epoch = sender.epoch + 1, next_nonce = GREATEST(sender.next_nonce, excluded.next_nonce)
    WHERE excluded.next_nonce <= sender.next_nonce + $4::numeric
  RETURNING epoch`;

// Locks rows in id order, to avoid deadlocks with other statements that lock them in that order.
const TAKE_OVER = `
  WITH others AS (
    SELECT tx_id FROM submission
    WHERE chain_id = $1 AND sender <> $2 AND state IN ('ASSIGNED', 'INCLUDED')
    ORDER BY tx_id FOR UPDATE
  )
  UPDATE submission s SET state = 'CERTIFIED', sender = NULL, nonce = NULL
  FROM others WHERE s.tx_id = others.tx_id`;

const IS_LEADER = `SELECT 1 FROM sender WHERE chain_id = $1 AND address = $2 AND epoch = $3`;

// Raises the next nonce. It needs no check of the fencing token, because `fenced` has already
// checked it and locked the row.
const RAISE_FLOOR = `
  UPDATE sender SET next_nonce = GREATEST(next_nonce, $3::numeric)
  WHERE chain_id = $1 AND address = $2`;

const SENDER_STATE = `
  SELECT epoch, next_nonce, frozen, frozen_reason, frozen_at
  FROM sender WHERE chain_id = $1 AND address = $2`;

/** The store's calls for an account's leader and its next nonce. */
export function senderCalls(db: Calls) {
  return {
    becomeLeader: (sender, floor, options) =>
      db.transaction(options, async (tx) => {
        const parameters = [...accountOf(sender), floor, LIMITS.nonceJumpMax];
        const [row] = await tx.query("becoming leader", BECOME_LEADER, parameters);
        if (row === undefined) throw jumpRefused(floor);
        await tx.query("taking over from other accounts", TAKE_OVER, accountOf(sender));
        const { chainId, address } = sender;
        return { chainId, address, leaderEpoch: bigintOf(row, "epoch") };
      }),

    isLeader: async (lease, options) => {
      const parameters = [...accountOf(lease), lease.leaderEpoch];
      return (await db.rows(options, "checking the lease", IS_LEADER, parameters)).length > 0;
    },

    raiseFloor: (lease, floor, options) =>
      db.fenced(lease, options, async (tx, { nextNonce }) => {
        if (floor > nextNonce + BigInt(LIMITS.nonceJumpMax)) throw jumpRefused(floor);
        await tx.query("raising the nonce floor", RAISE_FLOOR, [...accountOf(lease), floor]);
      }),

    senderState: async (sender, options) => {
      const [row] = await db.rows(options, "reading the sender", SENDER_STATE, accountOf(sender));
      if (row === undefined) return null;
      return {
        chainId: sender.chainId,
        address: sender.address,
        leaderEpoch: bigintOf(row, "epoch"),
        nextNonce: bigintOf(row, "next_nonce"),
        frozen: booleanOf(row, "frozen")
          ? { reason: textOf(row, "frozen_reason"), sinceMs: timeMsOf(row, "frozen_at") }
          : null,
      };
    },
  } satisfies Partial<SubmissionStore>;
}

function jumpRefused(floor: bigint): Error {
  return refused(
    `nonce ${floor} is more than ${LIMITS.nonceJumpMax} above the next one: no account uses so many at once, so the chain endpoint that reported it is wrong`,
  );
}

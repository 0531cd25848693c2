import { SUBMISSION_MOVES } from "@quorate/core";
import type { SubmissionStore } from "@quorate/core/ports";

import { bigintOf, bigintOrNull } from "../row.ts";
import { refused } from "../store-error.ts";
import { accountOf, type Calls } from "./calls.ts";
import { liveSlotReader } from "./live-slots.ts";
import {
  JOIN_SLOT,
  SLOT_WITH_ATTEMPTS,
  SUBMISSION_COLUMNS,
  slotsOf,
  submissionOf,
  transitionOf,
} from "./rows.ts";

// Reads the active table, then the archive. Archiving is atomic, so a submission is always in one
// of them.
const GET = `
  SELECT ${SUBMISSION_COLUMNS}, NULL::timestamptz AS archived_at
  FROM submission s ${JOIN_SLOT} WHERE s.tx_id = $1
  UNION ALL
  SELECT ${SUBMISSION_COLUMNS}, s.archived_at
  FROM submission_archive s ${JOIN_SLOT} WHERE s.tx_id = $1
  LIMIT 1`;

const UNCONFIRMED = `
  SELECT ${SUBMISSION_COLUMNS}, NULL::timestamptz AS archived_at
  FROM submission s ${JOIN_SLOT}
  WHERE s.state = 'FINALIZED' AND s.confirmed_at IS NULL
  ORDER BY s.finalized_at, s.seq LIMIT $1`;

// Builds the query for one page of submissions. Each requested state is read separately, starting
// at the cursor, so that no state is scanned beyond the page's limit.
const listOf = (beyond: ">" | "<", direction: "ASC" | "DESC") => `
  SELECT ${SUBMISSION_COLUMNS}, NULL::timestamptz AS archived_at
  FROM unnest($1::text[]) AS wanted (state)
  CROSS JOIN LATERAL (
    SELECT * FROM submission
    WHERE submission.state = wanted.state AND submission.seq ${beyond} $2
    ORDER BY submission.seq ${direction} LIMIT $3
  ) s ${JOIN_SLOT}
  ORDER BY s.seq ${direction} LIMIT $3`;
const LIST = { oldest: listOf(">", "ASC"), newest: listOf("<", "DESC") };

/** Selects the nonces that are or were assigned to the submission $1. */
const HELD = `
  SELECT chain_id, sender, nonce FROM submission WHERE tx_id = $1 AND nonce IS NOT NULL
  UNION SELECT chain_id, sender, nonce FROM submission_archive WHERE tx_id = $1 AND nonce IS NOT NULL
  UNION SELECT chain_id, sender, nonce FROM submission_former_slot WHERE tx_id = $1`;

const SLOTS = `${SLOT_WITH_ATTEMPTS}
  JOIN (${HELD}) held
    ON held.chain_id = l.chain_id AND held.sender = l.sender AND held.nonce = l.nonce
  WHERE l.pruned_at IS NULL
  ORDER BY l.created_at, l.nonce, a.seq`;

const HISTORY = `
  SELECT h.nonce, h.from_state, h.to_state, h.epoch, h.block_number, h.reason, h.at
  FROM slot_history h JOIN (${HELD}) held
    ON held.chain_id = h.chain_id AND held.sender = h.sender AND held.nonce = h.nonce
  ORDER BY h.id`;

// Finds skipped nonces, which have no row in `slot`. They are returned as ranges from `first`
// (inclusive) to `taken` (exclusive), because raising the next nonce can skip many.
const GAPS = `
  WITH taken AS (
    SELECT nonce::numeric FROM slot WHERE chain_id = $1 AND sender = $2 AND nonce >= $3
    UNION ALL
    SELECT next_nonce::numeric FROM sender WHERE chain_id = $1 AND address = $2
  ), ranges AS (
    SELECT COALESCE(lag(nonce) OVER (ORDER BY nonce) + 1, $3::numeric) AS first, nonce AS taken
    FROM taken
  )
  SELECT first, taken FROM ranges WHERE first < taken ORDER BY first LIMIT $4`;

const LAST_FINAL_NONCE = `
  SELECT nonce, block_number FROM slot
  WHERE chain_id = $1 AND sender = $2 AND NOT slot_is_live(state)
  ORDER BY nonce DESC LIMIT 1`;

/** The store's read-only calls for submissions and slots. */
export function readCalls(db: Calls) {
  const get: SubmissionStore["get"] = async (txId, options) => {
    const [row] = await db.rows(options, "reading a submission", GET, [txId]);
    return row === undefined ? null : submissionOf(row);
  };
  return {
    get,

    unconfirmed: async (limit, options) =>
      (await db.rows(options, "reading unconfirmed submissions", UNCONFIRMED, [limit])).map(
        submissionOf,
      ),

    list: async ({ states, order = "oldest", after, limit }, options) => {
      const wanted = [...new Set(states ?? Object.keys(SUBMISSION_MOVES))];
      // Fetch one extra row, to tell whether there is another page.
      const parameters = [wanted, positionOf(after, order), limit + 1];
      const rows = await db.rows(options, "listing submissions", LIST[order], parameters);
      const page = rows.slice(0, limit);
      const last = rows.length > limit ? page.at(-1) : undefined;
      const next = last === undefined ? null : bigintOf(last, "seq").toString();
      return { submissions: page.map(submissionOf), next };
    },

    detail: async (txId, options) => {
      const submission = await get(txId, options);
      if (submission === null) return null;
      const slots = slotsOf(await db.rows(options, "reading its slots", SLOTS, [txId]));
      const history = await db.rows(options, "reading their history", HISTORY, [txId]);
      return { submission, slots, history: history.map(transitionOf) };
    },

    liveSlots: liveSlotReader(db),

    lastFinalNonce: async (sender, options) => {
      const doing = "reading the last final nonce";
      const [row] = await db.rows(options, doing, LAST_FINAL_NONCE, accountOf(sender));
      if (row === undefined) return null;
      return { nonce: bigintOf(row, "nonce"), blockNumber: bigintOrNull(row, "block_number") };
    },

    gaps: async (sender, from, limit, options) => {
      const parameters = [...accountOf(sender), from, limit];
      const free: bigint[] = [];
      for (const row of await db.rows(options, "looking for gaps", GAPS, parameters)) {
        const end = bigintOf(row, "taken");
        for (let nonce = bigintOf(row, "first"); nonce < end && free.length < limit; nonce++)
          free.push(nonce);
      }
      return free;
    },
  } satisfies Partial<SubmissionStore>;
}

/** Parses a page cursor into the `seq` after which the page begins. */
function positionOf(after: string | null, order: keyof typeof LIST): bigint {
  if (after === null) return order === "oldest" ? 0n : 2n ** 63n - 1n;
  // At most 18 digits, so that the number fits PostgreSQL's bigint.
  if (!/^[0-9]{1,18}$/.test(after)) throw refused(`"${after}" is not a valid page cursor`);
  return BigInt(after);
}

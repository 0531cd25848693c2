import { SUBMISSION_STATES, type SubmissionState, type TxId } from "@quorate/core";
import type { EnqueueOutcome, NewSubmission, Sender, SubmissionStore } from "@quorate/core/ports";
import { bytesOfHex, columnsOf, numberOf, type Row, txIdOf, valueOf } from "../row.ts";
import type { Queries } from "../session.ts";
import { refused } from "../store-error.ts";
import type { Calls } from "./calls.ts";
import { submissionStateOf } from "./rows.ts";

// Inserts in id order, so that two processes that enqueue the same ids can't deadlock.
const INSERT_TOMBSTONES = `
  INSERT INTO tombstone (tx_id, value)
  SELECT tx_id, value FROM unnest($1::text[], $2::numeric[]) AS new (tx_id, value)
  ORDER BY tx_id
  ON CONFLICT (tx_id) DO NOTHING
  RETURNING tx_id`;

// Inserts in the caller's order, which determines `seq`, the queue position.
const INSERT_SUBMISSIONS = `
  INSERT INTO submission (tx_id, key, value, trustee_epoch, decision_revision, chain_id)
  SELECT tx_id, key, value, trustee_epoch, decision_revision, $6
  FROM unnest($1::text[], $2::bytea[], $3::numeric[], $4::bigint[], $5::bigint[])
    WITH ORDINALITY AS new (tx_id, key, value, trustee_epoch, decision_revision, position)
  ORDER BY position`;

const ARCHIVED_KEYS = `SELECT tx_id FROM submission_archive WHERE key = ANY ($1::bytea[]) LIMIT 1`;

// Reads the ids' tombstones, which permanently mark them as used. A tombstone without a submission
// belongs to an archived result or, if it has no value, to an aborted id.
const READ_TOMBSTONES = `
  SELECT t.tx_id, t.value, s.state
  FROM tombstone t LEFT JOIN submission s USING (tx_id)
  WHERE t.tx_id = ANY ($1::text[])`;

const QUARANTINE_CONFLICTS = `
  WITH conflict AS (
    SELECT s.tx_id, new.value
    FROM unnest($1::text[], $2::numeric[]) AS new (tx_id, value)
    JOIN submission s ON s.tx_id = new.tx_id
    WHERE s.state IN ('QUEUED', 'CERTIFIED', 'ASSIGNED', 'INCLUDED')
    ORDER BY s.tx_id FOR UPDATE OF s
  )
  UPDATE submission s
  SET state = 'QUARANTINED', reason = 'decided again, with value ' || conflict.value
  FROM conflict WHERE s.tx_id = conflict.tx_id`;

const PEEK_QUEUED = `
  SELECT tx_id, value FROM submission
  WHERE chain_id = $1 AND state = 'QUEUED' ORDER BY seq LIMIT $2`;

const MARK_CONFIRMED = `
  UPDATE submission SET confirmed_at = now()
  WHERE tx_id = ANY ($1::text[]) AND state = 'FINALIZED' AND confirmed_at IS NULL`;

/**
 * FINALIZED submissions are counted exactly up to this number, which takes a few ms. Counting the
 * 30 days that retention keeps would take seconds.
 */
const FINALIZED_COUNTED_MAX = 10_000;

// Counts submissions by state. FINALIZED is counted exactly up to $1. Above that it is the
// planner's row estimate minus the other states' counts, which may be a few per cent off, but is
// never below $1.
const COUNTS = `
  WITH few AS (
    SELECT state, count(*) AS count FROM submission
    WHERE state = ANY ('{QUEUED,CERTIFIED,ASSIGNED,INCLUDED,ABORTED,QUARANTINED}'::text[])
    GROUP BY state
  ), finalized AS (
    SELECT count(*) AS count
    FROM (SELECT 1 FROM submission WHERE state = 'FINALIZED' LIMIT $1) AS counted
  )
  SELECT state, count FROM few
  UNION ALL
  SELECT 'FINALIZED', CASE WHEN count < $1 THEN count ELSE GREATEST(count,
    (SELECT reltuples::bigint FROM pg_class WHERE oid = 'submission'::regclass)
      - (SELECT COALESCE(sum(count), 0)::bigint FROM few)) END
  FROM finalized`;

/** The store's calls that enqueue, confirm and count results. */
export function queueCalls(db: Calls) {
  return {
    enqueue: async (submissions, sender, options) =>
      submissions.length === 0
        ? []
        : db.transaction(options, (tx) => enqueueIn(tx, submissions, sender)),

    peekQueued: async ({ chainId }, limit, options) => {
      const rows = await db.rows(options, "reading the queue", PEEK_QUEUED, [chainId, limit]);
      return rows.map((row) => ({ txId: txIdOf(row, "tx_id"), value: valueOf(row, "value") }));
    },

    markConfirmed: async (txIds, options) => {
      if (txIds.length === 0) return;
      await db.transaction(options, (tx) => tx.query("marking confirmed", MARK_CONFIRMED, [txIds]));
    },

    counts: async (options) => {
      const rows = await db.rows(options, "counting submissions", COUNTS, [FINALIZED_COUNTED_MAX]);
      const zeros = Object.fromEntries(SUBMISSION_STATES.map((state) => [state, 0]));
      const counts = zeros as Record<SubmissionState, number>;
      for (const row of rows) counts[submissionStateOf(row, "state")] = numberOf(row, "count");
      return counts;
    },
  } satisfies Partial<SubmissionStore>;
}

async function enqueueIn(
  tx: Queries,
  submissions: readonly NewSubmission[],
  sender: Sender,
): Promise<readonly EnqueueOutcome[]> {
  // If the input repeats an id, only the first occurrence is inserted, and later ones are compared
  // with it.
  const firsts = new Map<TxId, NewSubmission>();
  for (const item of submissions) if (!firsts.has(item.txId)) firsts.set(item.txId, item);
  const candidates = [...firsts.values()];
  const tombstones = columnsOf(candidates, "txId", "value");
  const inserted = await tx.query("writing tombstones", INSERT_TOMBSTONES, tombstones);
  const isNew = new Set(inserted.map((row) => txIdOf(row, "tx_id")));
  const fresh = candidates.filter(({ txId }) => isNew.has(txId));
  await insertSubmissions(tx, fresh, sender);
  if (fresh.length === submissions.length) return fresh.map(() => ({ kind: "queued" }));

  const rows = await tx.query("reading tombstones", READ_TOMBSTONES, [[...firsts.keys()]]);
  const stored = new Map(rows.map((row) => [txIdOf(row, "tx_id"), row]));

  // The first input of each id whose value conflicts with the stored one. Later inputs for that id
  // see the quarantine.
  const conflicts = new Map<TxId, NewSubmission>();
  const outcomes = submissions.map((item) => {
    const isFirst = isNew.has(item.txId) && firsts.get(item.txId) === item;
    const outcome: EnqueueOutcome = isFirst
      ? { kind: "queued" }
      : repeatedOutcome(item, stored.get(item.txId) ?? {}, conflicts.has(item.txId));
    if (outcome.kind === "conflict" && !conflicts.has(item.txId)) conflicts.set(item.txId, item);
    return outcome;
  });
  if (conflicts.size > 0) {
    const first = columnsOf([...conflicts.values()], "txId", "value");
    await tx.query("quarantining a conflict", QUARANTINE_CONFLICTS, first);
  }
  return outcomes;
}

/**
 * The outcome of enqueueing an id that is already known.
 * @param contradicted whether an earlier input of this call had a conflicting value, which
 * quarantines a submission that is not final
 */
function repeatedOutcome(
  { value }: NewSubmission,
  row: Row,
  contradicted: boolean,
): EnqueueOutcome {
  if (row["value"] === null) return { kind: "aborted" };
  const storedValue = valueOf(row, "value");
  if (row["state"] === null) return { kind: "archived", storedValue };
  if (storedValue !== value) return { kind: "conflict", storedValue };
  const state = submissionStateOf(row, "state");
  const isFinal = state === "FINALIZED" || state === "ABORTED";
  return { kind: "exists", state: contradicted && !isFinal ? "QUARANTINED" : state };
}

async function insertSubmissions(
  tx: Queries,
  fresh: readonly NewSubmission[],
  sender: Sender,
): Promise<void> {
  if (fresh.length === 0) return;
  const keys = fresh.map(({ key }) => bytesOfHex(key));
  const [, [other]] = await Promise.all([
    tx.query("enqueueing", INSERT_SUBMISSIONS, [
      fresh.map(({ txId }) => txId),
      keys,
      ...columnsOf(fresh, "value", "epoch", "decisionRevision"),
      sender.chainId,
    ]),
    tx.query("searching the archive", ARCHIVED_KEYS, [keys]),
  ]);
  if (other !== undefined) {
    throw refused(`a key belongs to another transaction id, ${txIdOf(other, "tx_id")}`);
  }
}

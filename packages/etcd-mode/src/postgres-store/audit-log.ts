import type { AuditBatch, AuditLog, AuditRow, HistoryLineage } from "@quorate/core/ports";
import type { Pool } from "pg";
import { foldAbsences } from "./audit/absences.ts";
import { putBookmark, putRollback, readContinuity, readNewestIds } from "./audit/continuity.ts";
import { noteContradictions } from "./audit/contradictions.ts";
import { foldReputations, readReputations } from "./audit/reputations.ts";
import { insertReceipts, insertViolations, upsertBans } from "./audit/rows.ts";
import { upsertTransactions } from "./audit/transactions.ts";
import { insertVotes } from "./audit/votes.ts";
import { appendLedger } from "./ledger-store.ts";
import { bigintOf, bigintOrNull, numberOf, textOrNull } from "./row.ts";
import { Database, type Queries, withSession } from "./session.ts";
import { refused } from "./store-error.ts";

const READ = `SELECT revision, revision_offset, restarts, lineage_id FROM projector_position`;
const MOVE = `UPDATE projector_position SET revision = $1, updated_at = now()`;
const ADOPT = `UPDATE projector_position SET lineage_id = $1`;
// Restarts the history, for example after etcd was replaced or restored and so reuses revision
// numbers. The last stored revision becomes an offset that is added to all new revisions, so that
// they sort after the existing history.
const RESTART = `
  UPDATE projector_position SET
    lineage_id = $1, restarts = restarts + 1, revision_offset = COALESCE(revision, 0),
    updated_at = now()`;
const NOTE_RESTART = `
  INSERT INTO history_restart (from_lineage, to_lineage, revision_offset, reason)
  SELECT lineage_id, $1, COALESCE(revision, 0), $2 FROM projector_position`;

/** How far etcd's changes have been copied into PostgreSQL. */
interface Position {
  /**
   * The last copied revision, as etcd numbers it (without `offset`). Null before the first batch,
   * and again after each restart of the history.
   */
  readonly revision: bigint | null;
  /**
   * The number that is added to etcd's revisions before they are stored, so that they keep
   * increasing after etcd is restored.
   */
  readonly offset: bigint;
  readonly lineage: HistoryLineage;
}

/**
 * Reads how far etcd's changes have been copied.
 * @param lock "FOR UPDATE" keeps other processes from advancing that position until the transaction
 * ends
 */
async function readPosition(queries: Queries, lock: "" | "FOR UPDATE" = ""): Promise<Position> {
  const [row = {}] = await queries.query("reading the position", `${READ} ${lock}`);
  const stored = bigintOrNull(row, "revision");
  const offset = bigintOf(row, "revision_offset");
  const restarts = numberOf(row, "restarts");
  const id = textOrNull(row, "lineage_id");
  // Right after a restart of the history, the stored revision is still the one from before it.
  const fresh = stored === null || (restarts > 0 && stored === offset);
  return { revision: fresh ? null : stored - offset, offset, lineage: { id, restarts } };
}

/**
 * Stores the history of etcd's changes in PostgreSQL, in the pool's schema. Reputation is updated
 * in the same transaction, from new rows only, so repeated rows change nothing. A batch that ends
 * before `expected`, or has rows beyond its own revision, rejects with StoreError REFUSED.
 */
export function createAuditLog(pool: Pool): AuditLog {
  const db = new Database(pool);
  return {
    position: async (options = {}) => (await withSession(pool, options, readPosition)).revision,
    lineage: async (options = {}) => (await withSession(pool, options, readPosition)).lineage,
    beginLineage: (expected, next, options) =>
      db.transaction(options, async (tx) => {
        const at = await readPosition(tx, "FOR UPDATE");
        if (at.revision !== expected.position || at.lineage.restarts !== expected.restarts)
          return "stale";
        const { id, reason, rollback } = next;
        if (rollback !== undefined) await putRollback(tx, rollback);
        if (reason !== null)
          await tx.query("recording the restart of history", NOTE_RESTART, [id, reason]);
        await tx.query("beginning a lineage", reason === null ? ADOPT : RESTART, [id]);
        return "begun";
      }),
    append: (expected, batch, options) =>
      db.transaction(options, (tx) => appendIn(tx, expected, batch)),
    continuity: (options = {}) => withSession(pool, options, readContinuity),
    newestIds: (limit, options = {}) =>
      withSession(pool, options, (queries) => readNewestIds(queries, limit)),
    reputations: (options = {}) => withSession(pool, options, readReputations),
  };
}

async function appendIn(
  tx: Queries,
  expected: bigint | null,
  batch: AuditBatch,
): Promise<"appended" | "stale"> {
  if (expected !== null && batch.revision < expected)
    throw refused(`a batch up to revision ${batch.revision} cannot follow ${expected}`);
  if (batch.rows.some(({ revision }) => revision > batch.revision))
    throw refused(`a batch up to revision ${batch.revision} holds rows of a later revision`);
  const { revision: position, offset, lineage } = await readPosition(tx, "FOR UPDATE");
  if (position !== expected) return "stale";
  if (batch.ledger && (await appendLedger(tx, batch.ledger)) === "stale") return "stale";
  const rows: AuditRow[] = batch.rows.map((row) => ({ ...row, revision: row.revision + offset }));
  const votes = rows.filter((row) => row.kind === "vote" || row.kind === "part");
  const violations = rows.filter((row) => row.kind === "violation");
  const bans = rows.filter((row) => row.kind === "ban");
  const transactions = rows.filter((row) => row.kind === "transaction");
  const receipts = rows.filter((row) => row.kind === "receipt");
  // New rows can contradict stored ones only after etcd was replaced or restored, in which case the
  // offset is positive.
  if (offset > 0n) await noteContradictions(tx, offset, transactions, votes);
  const [voted, added, decided] = await Promise.all([
    insertVotes(tx, votes),
    insertViolations(tx, violations),
    upsertTransactions(tx, transactions, offset),
    upsertBans(tx, bans),
    insertReceipts(tx, receipts),
    batch.partial === true
      ? null
      : tx.query("moving the position", MOVE, [batch.revision + offset]),
    batch.bookmark === undefined ? null : putBookmark(tx, lineage.restarts, batch.bookmark),
    batch.rollback === undefined ? null : putRollback(tx, batch.rollback),
  ]);
  // Absences and reputations come last, because they are computed from the rows that were new
  // above.
  const prolonging = await foldAbsences(tx, voted, added);
  await foldReputations(tx, added, prolonging, decided);
  return "appended";
}

import type { AuditBatch, AuditLog, AuditRow } from "@quorate/ports";
import type { Pool } from "pg";

import { noteContradictions } from "./audit/contradictions.ts";
import { movePosition, readPosition, setLineage } from "./audit/position.ts";
import { foldReputations, readReputations } from "./audit/reputations.ts";
import { insertReceipts, insertViolations, insertVotes, upsertBans } from "./audit/rows.ts";
import { upsertTransactions } from "./audit/transactions.ts";
import { type Queries, withSession } from "./session.ts";
import { refused } from "./store-error.ts";

/**
 * The history in PostgreSQL, in the schema that the pool was opened with. Reputation
 * is folded in the same transaction, from rows that were not there before. Rows that
 * were recorded earlier may come again (a snapshot after a compaction) and add nothing.
 * A batch that ends before `expected`, or holds rows past its own revision, rejects
 * with StoreError REFUSED.
 * @see spec §3.3, §7.3
 */
export function createAuditLog(pool: Pool): AuditLog {
  return {
    position: async (options = {}) => (await withSession(pool, options, readPosition)).revision,
    lineage: async (options = {}) => (await withSession(pool, options, readPosition)).lineage,
    beginLineage: (expected, next, options = {}) =>
      withSession(pool, options, (session) =>
        session.transaction(async (tx) => {
          const at = await readPosition(tx, "FOR UPDATE");
          if (at.revision !== expected.position || at.lineage.restarts !== expected.restarts)
            return "stale";
          await setLineage(tx, next);
          return "begun";
        }),
      ),
    append: (expected, batch, options = {}) =>
      withSession(pool, options, (session) =>
        session.transaction((tx) => appendIn(tx, expected, batch)),
      ),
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
    throw refused(`a batch up to revision ${batch.revision} holds rows past it`);
  const { revision: position, offset } = await readPosition(tx, "FOR UPDATE");
  if (position !== expected) return "stale";
  const rows: AuditRow[] = batch.rows.map((row) => ({ ...row, revision: row.revision + offset }));
  const votes = rows.filter((row) => row.kind === "vote");
  const violations = rows.filter((row) => row.kind === "violation");
  const bans = rows.filter((row) => row.kind === "ban");
  const transactions = rows.filter((row) => row.kind === "transaction");
  const receipts = rows.filter((row) => row.kind === "receipt");
  // Only an etcd that follows another can contradict it.
  if (offset > 0n) await noteContradictions(tx, offset, transactions, votes);
  await insertVotes(tx, votes);
  const added = await insertViolations(tx, violations);
  await upsertBans(tx, bans);
  const decided = await upsertTransactions(tx, transactions, offset);
  // After all of them: it is a fold of what was new in them.
  await foldReputations(tx, added, decided);
  await insertReceipts(tx, receipts);
  if (batch.partial !== true) await movePosition(tx, batch.revision + offset);
  return "appended";
}

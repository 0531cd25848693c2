import type { TxId, Value } from "@quorate/core";
import type { TransactionRow } from "@quorate/core/ports";
import {
  arrayParameter,
  bigintOf,
  bigintOrNull,
  booleanOf,
  columnsOf,
  jsonListParameter,
  textOf,
  timeParameter,
} from "../row.ts";
import type { Queries } from "../session.ts";
import { MAY_FOLLOW } from "./contradictions.ts";

const KNOWN = `
  SELECT tx_id, revision, decided_revision, status = 'ABORTED_BYZANTINE' AND revision <= $2 AS closed
  FROM transaction_history WHERE tx_id = ANY($1::text[])`;

// Keeps one row per id, at its newest revision, so a replayed older revision changes nothing. An
// etcd that was restored from a backup can't undo what the earlier etcd (up to revision $10) had
// decided.
const UPSERT_TRANSACTIONS = `
  INSERT INTO transaction_history AS t
    (tx_id, status, reason, value, epoch, opened_at, record, revision, decided_revision)
  SELECT * FROM ROWS FROM (
    unnest($1::text[], $2::text[], $3::text[], $4::numeric[], $5::bigint[], $6::timestamptz[]),
    jsonb_array_elements($7::jsonb), unnest($8::bigint[], $9::bigint[]))
  ORDER BY 1
  ON CONFLICT (tx_id) DO UPDATE SET
    status = excluded.status, reason = excluded.reason, value = excluded.value,
    epoch = excluded.epoch, opened_at = excluded.opened_at, record = excluded.record,
    revision = excluded.revision, recorded_at = now(),
    decided_revision = COALESCE(t.decided_revision, excluded.decided_revision)
    WHERE excluded.revision > t.revision
      AND (t.revision > $10 OR ${MAY_FOLLOW.replaceAll("n.", "excluded.")})`;

/** An id at the revision at which it was first seen decided. */
export interface Decided {
  readonly txId: TxId;
  readonly value: Value;
  readonly revision: bigint;
}

/**
 * Inserts or updates each id's row in the history.
 * @param offset revisions up to this one come from an earlier etcd cluster
 * @returns the newly decided ids
 */
export async function upsertTransactions(
  tx: Queries,
  rows: readonly TransactionRow[],
  offset: bigint,
): Promise<readonly Decided[]> {
  if (rows.length === 0) return [];
  const decided = await newlyDecided(tx, rows, offset);
  const newest = newestOf(rows);
  await tx.query("recording transactions", UPSERT_TRANSACTIONS, [
    ...columnsOf(newest, "txId", "status", "reason", "value", "epoch"),
    arrayParameter(newest.map(({ openedAtMs }) => timeParameter(openedAtMs))),
    jsonListParameter(newest.map(({ recordJson }) => recordJson)),
    ...columnsOf(newest, "revision"),
    arrayParameter(newest.map(({ txId }) => decided.get(txId)?.revision ?? null)),
    offset,
  ]);
  return [...decided.values()];
}

/** Each id's row of the newest revision. Among rows of the same revision, the first counts. */
function newestOf(rows: readonly TransactionRow[]): readonly TransactionRow[] {
  const newest = new Map<TxId, TransactionRow>();
  for (const row of rows)
    if (row.revision > (newest.get(row.txId)?.revision ?? -1n)) newest.set(row.txId, row);
  return [...newest.values()];
}

function isDecided(row: TransactionRow): row is TransactionRow & Decided {
  return (row.status === "SUBMITTED" || row.status === "CONFIRMED") && row.value !== null;
}

async function newlyDecided(
  tx: Queries,
  rows: readonly TransactionRow[],
  offset: bigint,
): Promise<ReadonlyMap<TxId, Decided>> {
  const candidates = rows.filter(isDecided);
  if (candidates.length === 0) return new Map();
  const known = await tx.query("looking up transactions", KNOWN, [
    arrayParameter([...new Set(candidates.map(({ txId }) => txId))]),
    offset,
  ]);
  const byTxId = new Map(known.map((row) => [textOf(row, "tx_id"), row]));
  const decided = new Map<TxId, Decided>();
  for (const { txId, value, revision } of candidates) {
    const before = byTxId.get(txId);
    if (before !== undefined) {
      if (bigintOrNull(before, "decided_revision") !== null) continue;
      if (bigintOf(before, "revision") >= revision || booleanOf(before, "closed")) continue;
    }
    const other = decided.get(txId);
    if (other === undefined || revision < other.revision)
      decided.set(txId, { txId, value, revision });
  }
  return decided;
}

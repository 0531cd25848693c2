import {
  fieldsOf,
  parseJson,
  parseTxId,
  type Reader,
  type TxId,
  textLike,
  trueOrFalse,
  unwrap,
  wholeNumber,
} from "@quorate/core";
import type { ContinuityState, Rollback } from "@quorate/core/ports";
import { numberOf, textOf, textOrNull } from "../row.ts";
import type { Queries } from "../session.ts";

// Both documents are in `ledger_document`, even without a ledger. Releases up to 0.5.0 ignore them
// there, and could not restore a backup with a new table or column.
const BOOKMARK = "history/bookmark";
const ROLLBACK = "history/rollback";

const PUT = `
  INSERT INTO ledger_document VALUES ($1, $2) ON CONFLICT (path) DO UPDATE SET body = excluded.body`;
const READ = `
  SELECT restarts,
    (SELECT body FROM ledger_document WHERE path = '${BOOKMARK}') AS bookmark,
    (SELECT body FROM ledger_document WHERE path = '${ROLLBACK}') AS rollback
  FROM projector_position`;
// `revision` has no index. So the candidates are the ids that settled last and the unsettled ones,
// which the indexes of retention find without reading finished history.
const NEWEST_IDS = `
  SELECT tx_id FROM (
    (SELECT tx_id, revision FROM transaction_history
      WHERE purged_at IS NULL AND settled_at IS NOT NULL
      ORDER BY settled_at DESC, tx_id DESC LIMIT $1)
    UNION SELECT tx_id, revision FROM transaction_history
      WHERE status = 'COLLECTING' AND recorded_at IS NOT NULL
    UNION SELECT tx_id, revision FROM transaction_history
      WHERE status IN ('THRESHOLD_REACHED', 'SUBMITTED')
  ) AS candidate
  WHERE revision > (SELECT revision_offset FROM projector_position)
  ORDER BY revision DESC, tx_id LIMIT $1`;

const text = textLike(/^[^]{1,10000}$/, "a text");
const storedBookmark = fieldsOf({ restarts: wholeNumber, bookmark: text });
const storedRollback = fieldsOf({ atMs: wholeNumber, loss: text, isInLedger: trueOrFalse });

export async function readContinuity(queries: Queries): Promise<ContinuityState> {
  const [row = {}] = await queries.query("reading the bookmark", READ);
  const documentOf = <T>(column: string, reader: Reader<T>): T | null => {
    const read = parseJson(textOrNull(row, column) ?? "", column, reader);
    return read.ok ? read.value : null;
  };
  const stored = documentOf("bookmark", storedBookmark);
  // A bookmark from before a restart of history describes the earlier etcd.
  const bookmark = stored?.restarts === numberOf(row, "restarts") ? stored.bookmark : null;
  return { bookmark, rollback: documentOf("rollback", storedRollback) };
}

export async function putBookmark(tx: Queries, restarts: number, bookmark: string): Promise<void> {
  await tx.query("storing the bookmark", PUT, [BOOKMARK, JSON.stringify({ restarts, bookmark })]);
}

export async function putRollback(tx: Queries, rollback: Rollback): Promise<void> {
  const { atMs, loss, isInLedger } = rollback;
  const body = JSON.stringify({ atMs, loss, isInLedger });
  await tx.query("recording the rollback", PUT, [ROLLBACK, body]);
}

export async function readNewestIds(queries: Queries, limit: number): Promise<readonly TxId[]> {
  const rows = await queries.query("listing the newest ids", NEWEST_IDS, [limit]);
  return rows.map((row) => unwrap(parseTxId(textOf(row, "tx_id"))));
}

import { assert, parseBytes32, parseTxId, parseWideValue, unwrap, utf8 } from "@quorate/core";
import type { LedgerAppend, LedgerDatabase, LedgerHead } from "@quorate/core/ports";
import { judgeAppend, tileIn } from "@quorate/ledger";
import { cutTile, newPartOf } from "@quorate/ledger/tlog";
import type { Pool } from "pg";
import { bigintOf, columnsOf, textOf, textOrNull } from "./row.ts";
import { Database, type Queries, withSession } from "./session.ts";

const HEAD = `SELECT head::text FROM ledger_head`;
const TILE = `SELECT string_agg(bytes, '' ORDER BY first) AS bytes FROM ledger_tile WHERE path = $1`;
const DOCUMENT = `SELECT body FROM ledger_document WHERE path = $1`;
const PUT = `
  INSERT INTO ledger_document VALUES ($1, $2) ON CONFLICT (path) DO UPDATE SET body = excluded.body`;
// Appends to the ledger in a single statement, because on a busy submitter a round trip costs more
// than writing the rows.
const APPEND = `
  WITH tiles AS (
    INSERT INTO ledger_tile SELECT * FROM unnest($1::text[], $2::smallint[], $3::bytea[])
  ), decided AS (
    INSERT INTO ledger_due (tx_id, value)
    SELECT * FROM unnest($4::text[], $5::numeric[]) d (tx_id, value) WHERE tx_id <> ALL($6::text[])
    ON CONFLICT DO NOTHING
  ), finalized AS (DELETE FROM ledger_due WHERE tx_id = ANY($6::text[]))
  UPDATE ledger_head SET head = $7`;
// Lists the decided results that still lack a `final` ledger entry. Subqueries force key lookups,
// whatever the planner's statistics say. A result that was aborted when its charter expired never
// becomes final, so it is skipped after a week.
const DUE = `
  SELECT tx_id, value, (
    SELECT '0x' || encode(finalized_tx, 'hex') FROM submission s
    WHERE s.tx_id = d.tx_id AND s.state = 'FINALIZED') AS submission
  FROM (
    SELECT *, (SELECT settled_at FROM transaction_history h WHERE h.tx_id = l.tx_id) AS settled_at
    FROM ledger_due l
    WHERE decided_at > now() - interval '7 days'
      OR (SELECT state FROM submission s WHERE s.tx_id = l.tx_id) IS DISTINCT FROM 'ABORTED'
    OFFSET 0) d
  WHERE settled_at IS NOT NULL OR decided_at < now() - interval '1 hour'
  ORDER BY settled_at DESC NULLS LAST, tx_id LIMIT $1`;

async function readHead(
  queries: Queries,
  lock: "" | "FOR UPDATE" = "",
): Promise<LedgerHead | null> {
  const [row = {}] = await queries.query("reading the ledger's head", `${HEAD} ${lock}`);
  return JSON.parse(textOrNull(row, "head") ?? "null");
}

/**
 * Appends to the ledger within the caller's transaction. The lock on the head's row serializes
 * concurrent writers.
 */
export async function appendLedger(tx: Queries, append: LedgerAppend) {
  const { expected, head, tiles, documents, decided, finalized } = append;
  const state = judgeAppend(await readHead(tx, "FOR UPDATE"), append);
  if (state !== "new") return state === "stale" ? "stale" : "appended";
  const doing = "appending to the ledger";
  const oldSize = expected?.year === head.year ? expected.size : 0;
  const parts = [...tiles].map(([path, bytes]) => {
    const named = tileIn(`${head.year}/${path}`);
    const part = named && newPartOf(named.tile, bytes, oldSize);
    assert(named !== null && part !== null, "an append has only tiles that grow");
    return { path: named.full, first: part.first, bytes: Buffer.from(part.bytes) };
  });
  for (const document of documents) await tx.query(doing, PUT, document);
  await tx.query(doing, APPEND, [
    ...columnsOf(parts, "path", "first", "bytes"),
    ...columnsOf(decided, "txId", "value"),
    finalized,
    JSON.stringify(head),
  ]);
  return "appended";
}

/** Stores the submitter's copy of the ledger, in the schema that the pool was opened with. */
export function createLedgerDatabase(pool: Pool): LedgerDatabase {
  const db = new Database(pool);
  return {
    name: "PostgreSQL",
    head: (options = {}) => withSession(pool, options, readHead),
    append: (append, options) => db.transaction(options, (tx) => appendLedger(tx, append)),
    put: async (path, text, options) =>
      void (await db.transaction(options, (tx) =>
        tx.query("storing a checkpoint", PUT, [path, text]),
      )),
    read: async (path, options) => {
      const named = tileIn(path);
      const query = named === null ? DOCUMENT : TILE;
      const [row] = await db.rows(options, "reading the ledger", query, [named?.full ?? path]);
      if (named === null) return row === undefined ? null : utf8(textOf(row, "body"));
      return row?.["bytes"] instanceof Uint8Array ? cutTile(named.tile, row["bytes"]) : null;
    },
    due: async (limit, options) =>
      (await db.rows(options, "reading what the ledger awaits", DUE, [limit])).map((row) => {
        const hash = textOrNull(row, "submission");
        return {
          txId: unwrap(parseTxId(textOf(row, "tx_id"))),
          value: unwrap(parseWideValue(bigintOf(row, "value"))),
          submission: hash === null ? null : unwrap(parseBytes32(hash)),
        };
      }),
  };
}

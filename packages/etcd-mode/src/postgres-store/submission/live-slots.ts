import type { Slot, SubmissionStore } from "@quorate/core/ports";
import { textOf } from "../row.ts";
import { accountOf, type Calls } from "./calls.ts";
import { REOPENED, slotsOf } from "./rows.ts";

// Lists the nonces that are not final. `version` is built from xmin, so it changes with every write
// to the nonce's row, its certificate or its signed transactions. It includes the server's start
// time, because a restored or promoted server reuses xmin values.
const LIVE_SLOTS = `
  WITH live AS MATERIALIZED (
    SELECT l.*, concat_ws(' ', pg_postmaster_start_time(), l.chain_id, l.sender, l.nonce, l.xmin,
      (SELECT c.xmin FROM certificate c WHERE c.id = l.certificate),
      (SELECT string_agg(a.xmin::text || a.hash::text, ',' ORDER BY a.seq) FROM attempt a
        WHERE a.chain_id = l.chain_id AND a.sender = l.sender AND a.nonce = l.nonce)) AS version
    FROM slot l
    WHERE l.chain_id = $1 AND l.sender = $2 AND l.state IN ('RESERVED', 'SIGNED', 'INCLUDED')
      AND (l.reason IS DISTINCT FROM ${REOPENED}
        OR NOT (SELECT frozen FROM sender WHERE chain_id = $1 AND address = $2))
  )
  SELECT l.version, l.sender, l.nonce, l.state, l.gas_limit, l.certificate,
    l.receipt_hash, l.block_number, l.block_hash,
    (SELECT body FROM certificate WHERE id = l.certificate AND l.version <> ALL ($3::text[])) AS body,
    a.hash, a.raw, a.kind, a.max_fee, a.tip, a.created_at, a.sent_count
  FROM live l LEFT JOIN LATERAL (
    SELECT * FROM attempt
    WHERE chain_id = l.chain_id AND sender = l.sender AND nonce = l.nonce
      AND l.version <> ALL ($3::text[])
    OFFSET 0
  ) a ON true
  ORDER BY l.nonce, a.seq`;

/**
 * Reads the nonces that are not final yet, through a cache. Several jobs read them at every new
 * block, and a nonce's certificate and signed bytes take 30 kB, so those are fetched only after a
 * change.
 */
export function liveSlotReader(db: Calls): SubmissionStore["liveSlots"] {
  let lastRead: ReadonlyMap<string, Slot> = new Map();
  return async (sender, options) => {
    const known = lastRead;
    const parameters = [...accountOf(sender), [...known.keys()]];
    const rows = await db.rows(options, "reading live slots", LIVE_SLOTS, parameters);
    const slots = new Map<string, Slot>();
    for (const [version, ofSlot] of Map.groupBy(rows, (row) => textOf(row, "version"))) {
      const slot = known.get(version) ?? slotsOf(ofSlot)[0];
      if (slot !== undefined) slots.set(version, slot);
    }
    lastRead = slots;
    return [...slots.values()];
  };
}

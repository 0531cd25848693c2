import { type ClusterId, parseTxId, parseValue, recordKeyOf, unwrap } from "@quorate/core";
import { atomically } from "@quorate/platform/sqlite";
import { type OldId, STATES, type State } from "../list/format.ts";
import type { History } from "./history.ts";

/** The etcd prefixes whose next path segment is an id. */
export const ID_SECTIONS = [
  "decisions",
  "transaction_status",
  "transactions",
  "violations",
  "vote_counts",
  "votes",
];
/**
 * The table of receipts is not searched for used ids. A receipt quotes the id of a refused message,
 * which any third party could have sent.
 */
const RECEIPTS = "discard_receipts";

type Mention = readonly [id: unknown, state?: State | undefined, value?: unknown];

/**
 * Maps the old stores' statuses to the states in the list of old ids. An id that a store calls
 * confirmed is only DISPUTED, until the contract's record upgrades it to RECORDED.
 */
const STATE_OF: ReadonlyMap<unknown, State> = new Map([
  ["ABORT", "ABORTED"],
  ["ABORTED_BYZANTINE", "ABORTED"],
  ["SUBMIT", "DECIDED"],
  ["SUBMITTED", "DECIDED"],
  ["CONFIRMED", "DISPUTED"],
  ["FINALIZED", "DISPUTED"],
]);

function* mentionsIn(history: History): Generator<Mention> {
  for (const table of history.tables("tx_id"))
    if (table !== RECEIPTS) for (const [id] of history.select("DISTINCT tx_id", table)) yield [id];
  for (const [id, value] of history.select("tx_id, value", "tombstone"))
    yield [id, "DECIDED", value];
  const statusColumns = {
    transaction_history: "status",
    submission: "state",
    submission_archive: "state",
  };
  for (const [table, column] of Object.entries(statusColumns))
    for (const [id, status, value] of history.select(`tx_id, ${column}, value`, table))
      yield [id, STATE_OF.get(status), value];
  for (const section of ID_SECTIONS)
    for (const [rest, text] of history.etcdKeys(`${section}/`)) {
      // A status is one word, and a decision is SUBMIT:value or ABORT:reason.
      const [word, value] = text.split(":", 2);
      yield [rest.split("/")[0], STATE_OF.get(word), value];
    }
}

const rankOf = (state: State): number => STATES.indexOf(state);

// Ids and records are merged by sorting in SQLite, so memory use does not grow with their number.
// With max(), SQLite takes the other columns from the row that has the maximum.
const MERGE = `
  CREATE TEMP TABLE named AS SELECT record_key(tx_id) AS key, * FROM mention;
  CREATE INDEX temp.named_key ON named (key);
  CREATE TEMP TABLE merged AS
    SELECT key, max(rank) AS rank, value, block_number, tx_hash FROM (
      SELECT key, ${rankOf("RECORDED")} AS rank, value, block_number, tx_hash FROM contract_record
      UNION ALL SELECT key, rank, value, NULL, NULL FROM named
      UNION ALL SELECT key, ${rankOf("DISPUTED")}, value, NULL, NULL FROM imported
    ) GROUP BY key ORDER BY key`;

export interface CollectedIds {
  readonly count: number;
  /** All ids, sorted by key. */
  all(): Generator<OldId>;
  /**
   * Ids that the contract has recorded, although the stores say that they were aborted or have
   * another value.
   */
  contradicted(): Iterable<Pick<OldId, "key" | "txId">>;
}

/** Finds the used ids in the copied sources, with their outcomes. Call it only once per history. */
export function collectIds(history: History, clusterId: ClusterId): CollectedIds {
  const { database } = history;
  database.exec(`
    CREATE TEMP TABLE mention (tx_id TEXT PRIMARY KEY, rank INTEGER, value TEXT) WITHOUT ROWID;
    CREATE TEMP TABLE imported (key TEXT, value TEXT)`);
  const note = database.prepare(`
    INSERT INTO mention VALUES (?, ?, ?) ON CONFLICT DO UPDATE
    SET rank = max(rank, excluded.rank), value = coalesce(value, excluded.value)`);
  atomically(database, () => {
    for (const [id, state = "OPEN", text] of mentionsIn(history)) {
      const txId = parseTxId(id);
      const value = rankOf(state) >= rankOf("DECIDED") ? parseValue(text) : null;
      if (txId.ok) note.run(txId.value, rankOf(state), value?.ok ? String(value.value) : null);
    }
  });
  // The old submitter kept the keys that it had read in the contract, as \x and hexadecimal digits.
  if (history.tables().includes("chain_record"))
    database.exec("INSERT INTO imported SELECT '0' || substr(key, 2), value FROM chain_record");
  database.function("record_key", (id) => recordKeyOf(clusterId, unwrap(parseTxId(id))));
  database.exec(MERGE);
  const merged = database.prepare(`
    SELECT key, merged.rank, merged.value, block_number AS blockNumber, tx_hash AS txHash, tx_id AS txId
    FROM merged LEFT JOIN named USING (key) ORDER BY merged.rowid`);
  const contradicted = database.prepare(`
    SELECT key, tx_id AS txId FROM contract_record JOIN named USING (key)
    WHERE rank = ${rankOf("ABORTED")} OR named.value <> contract_record.value`);
  return {
    contradicted: () => contradicted.iterate() as Iterable<Pick<OldId, "key" | "txId">>,
    count: history.count("merged"),
    *all() {
      for (const { rank, ...id } of merged.iterate())
        yield { ...id, state: STATES[Number(rank)] } as OldId;
    },
  };
}

import {
  type FramePart,
  fieldsOfPart,
  readPart,
  type TxId,
  unwrap,
  type Value,
} from "@quorate/core";
import { openSqlite, type SqliteFormat } from "@quorate/platform/sqlite";
import type { AuditIndex, AuditProgress, CountedVote } from "../../audit-index.ts";
import type { Outcome } from "../../outcomes.ts";
import { type Codec, SqliteTable } from "./sqlite-table.ts";

/** An index for one audit. Disposing of it without `commit` leaves the file as it was. */
export interface AuditIndexFile extends AuditIndex, Disposable {
  commit(progress: AuditProgress): void;
}

const COLUMNS = "(key TEXT PRIMARY KEY, value TEXT NOT NULL)";

const FORMAT: SqliteFormat = {
  name: "the audit's index",
  migrations: [
    `CREATE TABLE progress ${COLUMNS};
     CREATE TABLE outcomes ${COLUMNS};
     CREATE TABLE undecided ${COLUMNS};
     CREATE TABLE decided_ms ${COLUMNS};
     CREATE TABLE votes ${COLUMNS};
     CREATE TABLE early ${COLUMNS};`,
  ],
  remedies: {
    damaged: "delete this file, and the next audit replays the whole ledger",
    locked: "another audit uses this copy. Wait until it has ended",
  },
};

/**
 * Maximum cached rows per table. `ids` covers ten batches of results. `parts` is small, because
 * each of its rows holds a group of votes of up to 64 kB.
 */
const CACHED = { ids: 2_000, parts: 16 };

const plain = <T>(): Codec<T> => ({ encode: JSON.stringify, decode: JSON.parse });

const OUTCOME: Codec<Outcome> = {
  encode: ({ status, value, reason, submission, year, entry }) =>
    JSON.stringify([status, value?.toString() ?? null, reason, submission, year, entry]),
  decode: (text) => {
    const [status, digits, reason, submission, year, entry] = JSON.parse(text);
    const value = digits === null ? null : (BigInt(digits) as Value);
    return { status, value, reason, submission, year, entry };
  },
};

const VOTES: Codec<readonly CountedVote[]> = {
  encode: (votes) =>
    JSON.stringify(votes.map((one) => [one.nodeId, one.epoch, String(one.value), one.issuedAtMs])),
  decode: (text) =>
    JSON.parse(text).map(
      ([nodeId, epoch, digits, issuedAtMs]: [string, number, string, number]) => ({
        nodeId,
        epoch,
        value: BigInt(digits),
        issuedAtMs,
      }),
    ),
};

const PART: Codec<FramePart> = {
  encode: (part) => JSON.stringify(fieldsOfPart(part)),
  decode: (text) => unwrap(readPart(JSON.parse(text), FORMAT.name)).part,
};

const PROGRESS: Codec<AuditProgress> = {
  encode: ({ checkpoint, kept, oldest, entries, anchors, placedResults, remarks }) => {
    const rows = anchors.map(({ size, root, year, entry }) => [size, root, year, entry]);
    return JSON.stringify([checkpoint, kept, oldest, entries, rows, placedResults, remarks]);
  },
  decode: (text) => {
    const [checkpoint, kept, oldest, entries, rows, placedResults, remarks] = JSON.parse(text);
    const anchors = rows.map(([size, root, year, entry]: unknown[]) => ({
      size,
      root,
      year,
      entry,
    }));
    return { checkpoint, kept, oldest, entries, anchors, placedResults, remarks };
  },
};

/**
 * Opens an audit's index with an exclusive lock. The whole audit is one transaction.
 * @param path null for a temporary file, which disappears with the process even if that is killed
 * @throws SqliteFileError, NewerFormatError
 */
export function openAuditIndex(path: string | null): AuditIndexFile {
  const database = openSqlite(path ?? "", FORMAT, "exclusive");
  database.exec(`
    PRAGMA temp_store = FILE;
    PRAGMA cache_size = -16384;
    CREATE TEMPORARY TABLE keys ${COLUMNS};
    CREATE TEMPORARY TABLE delivered ${COLUMNS};
    BEGIN`);
  const byId = <T>(name: string, codec: Codec<T>) =>
    new SqliteTable<TxId, T>(database, name, codec, CACHED.ids);
  const progress = new SqliteTable(database, "progress", PROGRESS, 1);
  const tables = {
    outcomes: byId("outcomes", OUTCOME),
    undecided: byId("undecided", plain<true>()),
    decidedMs: byId("decided_ms", plain<number>()),
    votes: byId("votes", VOTES),
    early: new SqliteTable(database, "early", PART, CACHED.parts),
    keys: new SqliteTable(database, "keys", plain<TxId>(), CACHED.ids),
    delivered: byId("delivered", plain<boolean>()),
  };
  return {
    ...tables,
    progress: progress.get("last") ?? null,
    commit: (reached) => {
      progress.set("last", reached);
      for (const table of [progress, ...Object.values(tables)]) table.flush();
      database.exec("COMMIT");
    },
    [Symbol.dispose]: () => database.close(),
  };
}

import { open } from "node:fs/promises";
import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import { assert, parseWideValue, unwrap } from "@quorate/core";
import type { Hex, ReviewFile } from "@quorate/core/ports";
import { atomically } from "../sqlite/atomically.ts";
import { SqliteFileError } from "../sqlite/file-error.ts";
import { openSqlite, type SqliteFormat } from "../sqlite/open-sqlite.ts";
import { hasTable } from "./array-query.ts";
import { HOLE_TABLE, readHoles, writeHoles } from "./holes.ts";
import type { JournalOwner } from "./vote-journal.ts";
import { ensureFile } from "../files/owners.ts";

const RESET = "move it and its -wal file aside: the node then checks only newer records";

export const reviewPathOf = (journalFile: string): string => `${journalFile}.records`;

export const REVIEW_FILE: SqliteFormat = {
  name: "the review of records",
  migrations: [
    `CREATE TABLE suspect (
       key TEXT PRIMARY KEY,
       value TEXT NOT NULL,
       block INTEGER NOT NULL,
       tx_hash TEXT,
       state TEXT NOT NULL
     ) WITHOUT ROWID;
     CREATE INDEX by_state ON suspect (state, block);
     CREATE TABLE progress (
       id INTEGER PRIMARY KEY CHECK (id = 1),
       cluster TEXT NOT NULL,
       floor INTEGER NOT NULL DEFAULT 0,
       through_block INTEGER,
       lineage TEXT,
       loss_epoch INTEGER NOT NULL DEFAULT 0,
       lapsed_epoch INTEGER NOT NULL DEFAULT 0
     );`,
  ],
  additions: [
    `${HOLE_TABLE}
     CREATE TABLE IF NOT EXISTS trail (number INTEGER PRIMARY KEY, hash TEXT NOT NULL);
     CREATE TABLE IF NOT EXISTS rewind (
       at_ms INTEGER PRIMARY KEY,
       shared_block INTEGER,
       final_block INTEGER NOT NULL
     );`,
  ],
  remedies: { damaged: RESET, other: `check its disk and "charter", or ${RESET}` },
};

type Row = Record<string, unknown>;

/**
 * Stores a node's progress in checking the contract's records for forgeries, in an SQLite file.
 * @param access "guest" for a command that opens the file while the node may be running
 */
export function createReviewFile(
  path: string,
  { cluster }: JournalOwner,
  access: "owner" | "guest" = "owner",
): ReviewFile {
  let database: DatabaseSync | null = null;
  const statements = new Map<string, StatementSync>();

  const opened = (): DatabaseSync => {
    assert(database !== null, "the review of records is open");
    return database;
  };

  /**
   * Any query can hit a damaged page, so every failure is wrapped to name the file and the remedy.
   */
  const query = (sql: string, ...values: SQLInputValue[]): Row[] => {
    try {
      const statement = statements.getOrInsertComputed(sql, () => opened().prepare(sql));
      statement.setReadBigInts(true);
      return statement.all(...values);
    } catch (cause) {
      throw new SqliteFileError(path, REVIEW_FILE, cause);
    }
  };

  const durably = <T>(write: () => T): T => {
    opened().exec("PRAGMA synchronous = FULL");
    try {
      return atomically(opened(), write);
    } finally {
      opened().exec("PRAGMA synchronous = NORMAL");
    }
  };

  const log = backgroundSync(`${path}-wal`);

  const lastChanges = (): number => Number(query("SELECT changes() AS count")[0]?.["count"]);

  const isUnjudged = (key: Hex): boolean =>
    query("SELECT 1 FROM suspect WHERE key = ? AND state = 'unjudged'", key).length > 0;

  const close = (): void => {
    statements.clear();
    database?.close();
    database = null;
  };

  return {
    open: () => {
      if (database !== null) return;
      if (access === "owner") ensureFile(path);
      database = openSqlite(path, REVIEW_FILE, access);
      try {
        if (access === "owner")
          query("INSERT OR IGNORE INTO progress (id, cluster) VALUES (1, ?)", cluster);
        if (query("SELECT 1 FROM progress WHERE cluster = ?", cluster).length === 0)
          throw new SqliteFileError(
            path,
            REVIEW_FILE,
            new Error("the file belongs to another cluster"),
          );
      } catch (error) {
        close();
        throw error;
      }
    },
    progress: () => {
      const [row = {}] = query("SELECT * FROM progress");
      return {
        floor: row["floor"] as bigint,
        throughBlock: row["through_block"] as bigint | null,
        lineage: row["lineage"] as string | null,
        lossEpoch: Number(row["loss_epoch"]),
        lapsedEpoch: Number(row["lapsed_epoch"]),
      };
    },
    holes: () => {
      // A guest does not migrate the file, whose owner may be an older release.
      return hasTable(opened(), "hole") ? readHoles(query) : [];
    },
    cursor: () => ({
      trail: query("SELECT * FROM trail ORDER BY number").map((row) => ({
        number: row["number"] as bigint,
        hash: row["hash"] as Hex,
      })),
      rewinds: query("SELECT * FROM rewind ORDER BY at_ms").map((row) => ({
        atMs: Number(row["at_ms"]),
        sharedBlock: row["shared_block"] as bigint | null,
        final: row["final_block"] as bigint,
      })),
    }),
    setCursor: ({ trail, rewinds }) => {
      atomically(opened(), () => {
        query("DELETE FROM trail WHERE true");
        for (const { number, hash } of trail)
          query("INSERT INTO trail VALUES (?, ?)", number, hash);
        query("DELETE FROM rewind WHERE true");
        for (const { atMs, sharedBlock, final } of rewinds)
          query("INSERT INTO rewind VALUES (?, ?, ?)", atMs, sharedBlock, final);
      });
      // The feed syncs its results. If a power cut took the hashes of their blocks, the next process
      // could not notice that the chain has lost them.
      log.request();
      if (log.failure !== null) throw new SqliteFileError(path, REVIEW_FILE, log.failure);
    },
    save: ({ floor, throughBlock, lineage, lossEpoch, lapsedEpoch }, suspects = [], holes) => {
      const write = (): void => {
        const insert = "INSERT OR IGNORE INTO suspect VALUES (?, ?, ?, ?, 'unjudged')";
        for (const { key, value, block, txHash } of suspects)
          query(insert, key, value.toString(), block, txHash);
        const update =
          "UPDATE progress SET floor = ?, through_block = ?, lineage = ?, loss_epoch = ?, lapsed_epoch = ?";
        query(update, floor, throughBlock, lineage, lossEpoch, lapsedEpoch);
        if (holes !== undefined) writeHoles(query, holes);
      };
      if (suspects.length === 0) atomically(opened(), write);
      else durably(write);
    },
    list: (state, limit) =>
      query("SELECT * FROM suspect WHERE state = ? ORDER BY block, key LIMIT ?", state, limit).map(
        (row) => ({
          key: row["key"] as Hex,
          value: unwrap(parseWideValue(row["value"])),
          block: row["block"] as bigint,
          txHash: row["tx_hash"] as Hex | null,
        }),
      ),
    summary: (state) => {
      const sql = "SELECT count(*) AS count, max(block) AS last FROM suspect WHERE state = ?";
      const [row = {}] = query(sql, state);
      return { count: Number(row["count"]), lastBlock: (row["last"] as bigint | null) ?? 0n };
    },
    isUnjudged,
    explain: (decided) => {
      const known = decided.filter(({ key }) => isUnjudged(key));
      if (known.length === 0) return;
      const sql = "DELETE FROM suspect WHERE key = ? AND value = ? AND state = 'unjudged'";
      durably(() => {
        for (const { key, value } of known) query(sql, key, value.toString());
      });
    },
    excuse: (throughBlock) =>
      durably(() => {
        query("DELETE FROM suspect WHERE state = 'unjudged' AND block <= ?", throughBlock);
        return lastChanges();
      }),
    move: (from, to, throughBlock) =>
      durably(() => {
        query(
          "UPDATE suspect SET state = ? WHERE state = ? AND block <= ?",
          to,
          from,
          throughBlock,
        );
        return lastChanges();
      }),
    close,
  };
}

/** Syncs a file off the event loop. Requests that arrive during a sync share the next one. */
function backgroundSync(path: string): { request(): void; readonly failure: unknown } {
  let state: "idle" | "syncing" | "syncingAgain" = "idle";
  let failure: unknown = null;

  const sync = async (): Promise<void> => {
    const file = await open(path, "r+");
    await file.datasync().finally(() => file.close());
  };

  const request = (): void => {
    if (state !== "idle") {
      state = "syncingAgain";
      return;
    }
    state = "syncing";
    void sync()
      .then(
        () => (failure = null),
        (error: unknown) => (failure = error),
      )
      .finally(() => {
        const isRequested = state === "syncingAgain";
        state = "idle";
        if (isRequested) request();
      });
  };

  return {
    request,
    /** The error of the last sync, or null if it succeeded. */
    get failure() {
      return failure;
    },
  };
}

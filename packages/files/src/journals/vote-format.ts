import { existsSync } from "node:fs";
import { openSqlite, SqliteFileError, type SqliteFormat } from "@quorate/sqlite";

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS journal (id INTEGER PRIMARY KEY, cluster TEXT, has_gaps INTEGER);
  CREATE TABLE IF NOT EXISTS vote (tx_id TEXT PRIMARY KEY, value TEXT, epoch INTEGER) WITHOUT ROWID;`;

export const VOTE_JOURNAL: SqliteFormat = {
  name: "the vote journal",
  migrations: [SCHEMA],
  remedies: {
    damaged: "move it and its -wal file aside: the node then completes a new one from etcd",
    locked: "another process runs with this key and this journal. Stop it first",
    other: 'check its disk, "journalFile" and "charter"',
  },
};

/** Opens the journal of a stopped node, without creating or migrating it. @throws as the node would */
export function verifyVoteJournal(path: string): void {
  try {
    if (existsSync(path)) openSqlite(path, VOTE_JOURNAL, "guest").close();
  } catch (error) {
    // A node that holds the lock has opened it.
    if (!(error instanceof SqliteFileError && error.code === "locked")) throw error;
  }
}

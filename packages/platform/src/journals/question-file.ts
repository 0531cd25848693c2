import { existsSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import type { DatabaseSync } from "node:sqlite";
import {
  assert,
  isAlarming,
  messageOf,
  NewerFormatError,
  parseQuestionName,
  type QuestionState,
  stateOf,
  unwrap,
} from "@quorate/core";
import type { QuestionStore, QuestionWrites } from "@quorate/core/ports";
import { ensureFile } from "../files/owners.ts";
import { atomically } from "../sqlite/atomically.ts";
import { corruption, SqliteFileError } from "../sqlite/file-error.ts";
import { openSqlite, type SqliteFormat } from "../sqlite/open-sqlite.ts";
import { type ArrayQuery, arrayQueryOf, hasTable } from "./array-query.ts";
import { verifyDatabase } from "./databases.ts";
import { QuestionMark, refuseLostWrites } from "./question-mark.ts";
import {
  notesOf,
  notesRow,
  questionOf,
  questionRow,
  recordOf,
  recordRow,
  type SealedRow,
  STATE_CODES,
} from "./question-row.ts";
import type { JournalOwner } from "./vote-journal.ts";

const REPLACE =
  "stop the node, and move the file aside with its -wal and .synced files. The backend must then give its values again for all questions without a result";

export const questionsPathOf = (journalFile: string): string => `${journalFile}.questions`;

const QUESTION_FILE: SqliteFormat = {
  name: "the file of questions",
  migrations: [
    // `state` and `alarm_at_ms` follow from `body`, and exist for their indexes. Triggers keep the
    // counts, because counting a million rows would stall each scrape.
    `CREATE TABLE question (
       name TEXT PRIMARY KEY,
       body TEXT NOT NULL,
       crc INTEGER NOT NULL,
       state INTEGER NOT NULL,
       alarm_at_ms INTEGER
     ) WITHOUT ROWID;
     CREATE INDEX by_state ON question (state);
     CREATE INDEX by_alarm ON question (alarm_at_ms) WHERE alarm_at_ms IS NOT NULL;
     CREATE TABLE total (state INTEGER PRIMARY KEY, count INTEGER NOT NULL);
     INSERT INTO total VALUES (0, 0), (1, 0), (2, 0), (3, 0), (4, 0), (5, 0), (6, 0);
     CREATE TRIGGER added AFTER INSERT ON question BEGIN
       UPDATE total SET count = count + 1 WHERE state = new.state;
     END;
     CREATE TRIGGER moved AFTER UPDATE ON question WHEN old.state != new.state BEGIN
       UPDATE total SET count = count - 1 WHERE state = old.state;
       UPDATE total SET count = count + 1 WHERE state = new.state;
     END;
     CREATE TABLE unasked (
       name TEXT NOT NULL,
       attempt INTEGER NOT NULL,
       body TEXT NOT NULL,
       crc INTEGER NOT NULL,
       PRIMARY KEY (name, attempt)
     ) WITHOUT ROWID;
     CREATE TABLE progress (
       id INTEGER PRIMARY KEY CHECK (id = 1),
       cluster TEXT NOT NULL,
       position INTEGER,
       stamp INTEGER,
       has_unnamed INTEGER
     );`,
  ],
  additions: [
    // Release 0.7.0 stores an expiry without an alarm, also after a rollback. Element 13 of a body is
    // `changedAtMs`.
    `CREATE TABLE notes (name TEXT PRIMARY KEY, body TEXT NOT NULL, crc INTEGER NOT NULL) WITHOUT ROWID;
     UPDATE question SET alarm_at_ms = body ->> 13 WHERE state = 5 AND json_valid(body);
     CREATE TRIGGER expired AFTER UPDATE ON question WHEN new.state = 5 AND new.alarm_at_ms IS NULL BEGIN
       UPDATE question SET alarm_at_ms = body ->> 13 WHERE name = new.name;
     END;`,
    // Element 10 is `secondRecord`.
    `CREATE INDEX by_kind_of_alarm ON question (state, body ->> 10 IS NOT NULL, alarm_at_ms)
       WHERE alarm_at_ms IS NOT NULL;
     CREATE TABLE written (count INTEGER NOT NULL);
     INSERT INTO written VALUES (0);`,
  ],
  admit: (database, path) => refuseLostWrites(path, writesIn(database)),
  verifyRows,
  remedies: { damaged: REPLACE, other: `check its disk and "charter", or ${REPLACE}` },
};

const QUESTIONS = "SELECT name, body, crc FROM question";
const RECORDS = "SELECT name, body, crc FROM unasked";
const NOTES = "SELECT name, body, crc FROM notes";
const PUT_QUESTION = `
  INSERT INTO question VALUES (?, ?, ?, ?, ?) ON CONFLICT DO UPDATE SET
    body = excluded.body, crc = excluded.crc, state = excluded.state, alarm_at_ms = excluded.alarm_at_ms`;

const ALARMS = `${QUESTIONS} INDEXED BY by_kind_of_alarm
  WHERE state = ? AND (body ->> 10 IS NOT NULL) = ? AND alarm_at_ms > ? ORDER BY alarm_at_ms DESC LIMIT ?`;
/** Each is a state, and whether the question has a second record. */
const KINDS_OF_ALARM = [
  [STATE_CODES.answered, 0],
  [STATE_CODES.answered, 1],
  [STATE_CODES.overruled, 0],
  [STATE_CODES.overruled, 1],
  [STATE_CODES.expired, 0],
  [STATE_CODES.exhausted, 0],
] as const;

interface OpenFile {
  readonly database: DatabaseSync;
  readonly query: ArrayQuery;
  readonly log: FileHandle;
  readonly mark: QuestionMark;
  /** The writes since the file was created. */
  writes: number;
  /** Whether a write has followed the start of the last sync. */
  isDirty: boolean;
  /** The syncs so far. */
  synced: Promise<unknown>;
}

/** Stores a node's questions in an SQLite file, which only that node can open while it runs. */
export function createQuestionFile(path: string, { cluster }: JournalOwner): QuestionStore {
  let file: OpenFile | null = null;

  /** Any use can hit a damaged page or a full disk, so each failure names the file and the remedy. */
  const withFile = <T>(work: (opened: OpenFile) => T): T => {
    assert(file !== null, "the file of questions is open");
    try {
      return work(file);
    } catch (cause) {
      throw errorOf(path, cause);
    }
  };

  return {
    open: async () => {
      file ??= await openFile(path, cluster).catch((cause: unknown) => {
        throw errorOf(path, cause);
      });
    },
    write: (writes) =>
      withFile((opened) => {
        atomically(opened.database, () => write(opened.query, writes));
        opened.writes++;
        opened.isDirty = true;
      }),
    sync: async () => {
      await withFile(sync).catch((cause: unknown) => {
        throw errorOf(
          path,
          new Error(`a sync has failed, so restart the node: ${messageOf(cause)}`),
        );
      });
    },
    close: async () => {
      const closing = file;
      file = null;
      closing?.database.close();
      // A sync that is under way still raises the mark.
      await Promise.allSettled([closing?.synced]);
      await Promise.all([closing?.log.close(), closing?.mark.close()]);
    },

    get: (name) =>
      withFile(
        ({ query }) => query<SealedRow>(`${QUESTIONS} WHERE name = ?`, name).map(questionOf)[0],
      ),
    list: ({ states, after, limit }) =>
      withFile(({ query }) => {
        // One walk of the index for each state, because SQLite would sort all rows of an IN.
        const sql = `${QUESTIONS} INDEXED BY by_state WHERE state = ? AND name > ? ORDER BY name LIMIT ?`;
        return [...new Set(states)]
          .flatMap((state) => query<SealedRow>(sql, STATE_CODES[state], after ?? "", limit))
          .sort(([a], [b]) => (a < b ? -1 : 1))
          .slice(0, limit)
          .map(questionOf);
      }),
    counts: () =>
      withFile(({ query }) => {
        const totals = new Map(query<[number, number]>("SELECT state, count FROM total"));
        const counts = Object.entries(STATE_CODES).map(([state, code]) => [
          state,
          totals.get(code),
        ]);
        return Object.fromEntries(counts) as Record<QuestionState, number>;
      }),
    alarmsSince: (timeMs, limit) =>
      withFile(({ query }) =>
        KINDS_OF_ALARM.flatMap((kind) => query<SealedRow>(ALARMS, ...kind, timeMs, limit))
          .map(questionOf)
          .sort((a, b) => b.changedAtMs - a.changedAtMs),
      ),
    recordsOf: (name) =>
      withFile(({ query }) =>
        query<SealedRow>(`${RECORDS} WHERE name = ? ORDER BY attempt`, name).map(recordOf),
      ),
    listRecords: (after, limit) =>
      withFile(({ query }) => {
        const sql = `${RECORDS} WHERE (name, attempt) > (?, ?) ORDER BY name, attempt LIMIT ?`;
        const rows = query<SealedRow>(sql, after?.name ?? "", after?.attempt ?? 0, limit);
        return rows.map((row) => ({ ...recordOf(row), name: unwrap(parseQuestionName(row[0])) }));
      }),
    progress: () =>
      withFile(({ query }) => {
        const sql = "SELECT position, stamp, has_unnamed FROM progress WHERE position IS NOT NULL";
        const [row] = query<[number, number, number]>(sql);
        if (row === undefined) return null;
        const [position, stamp, hasUnnamed] = row;
        return { position, stamp, hasUnnamed: hasUnnamed === 1 };
      }),
    notes: () =>
      withFile(({ query }) => {
        const [row] = query<SealedRow>(NOTES);
        return row === undefined ? { outliers: [], onOldRelease: [] } : notesOf(row);
      }),
  };
}

async function openFile(path: string, cluster: string): Promise<OpenFile> {
  ensureFile(path);
  const database = openSqlite(path, QUESTION_FILE, "exclusive");
  try {
    const query = arrayQueryOf(database);
    query("INSERT OR IGNORE INTO progress (id, cluster) VALUES (1, ?)", cluster);
    if (query("SELECT 1 FROM progress WHERE cluster = ?", cluster).length === 0)
      throw new Error("the file belongs to another cluster");
    // The opening has synced all that the file holds.
    const writes = writesIn(database);
    const mark = await QuestionMark.create(path, writes);
    const log = await open(`${database.location()}-wal`, "r+");
    return { database, query, log, mark, writes, isDirty: true, synced: Promise.resolve() };
  } catch (error) {
    database.close();
    throw error;
  }
}

function write(
  query: ArrayQuery,
  { questions = [], records = [], progress, notes }: QuestionWrites,
): void {
  query("UPDATE written SET count = count + 1");
  for (const question of questions) {
    const alarmAtMs = isAlarming(question) ? question.changedAtMs : null;
    query(PUT_QUESTION, ...questionRow(question), STATE_CODES[stateOf(question)], alarmAtMs);
  }
  for (const record of records) {
    const sql = "INSERT OR IGNORE INTO unasked (name, body, crc, attempt) VALUES (?, ?, ?, ?)";
    query(sql, ...recordRow(record.name, record), record.attempt);
  }
  if (notes !== undefined) query("REPLACE INTO notes VALUES (?, ?, ?)", ...notesRow(notes));
  if (progress === undefined) return;
  const { position, stamp, hasUnnamed } = progress;
  const sql = "UPDATE progress SET position = ?, stamp = ?, has_unnamed = ?";
  query(sql, position, stamp, Number(hasUnnamed));
}

/**
 * Syncs the write-ahead log, which `synchronous = FULL` would do on the event loop. After one
 * failure every later call fails: the kernel may have dropped the pages, and would report the next
 * sync as a success.
 */
function sync(file: OpenFile): Promise<unknown> {
  const { log, mark, writes } = file;
  if (file.isDirty)
    file.synced = Promise.all([file.synced, log.datasync()]).then(() => mark.raiseTo(writes));
  file.isDirty = false;
  return file.synced;
}

function writesIn(database: DatabaseSync): number {
  if (!hasTable(database, "written")) return 0;
  return arrayQueryOf(database)<[number]>("SELECT count FROM written")[0]?.[0] ?? 0;
}

/**
 * Verifies a stopped node's file of questions, and that none is missing.
 * @throws an error that names the file and the remedy
 */
export function verifyQuestionFile(path: string): void {
  if (existsSync(path)) return verifyDatabase(path, QUESTION_FILE);
  try {
    refuseLostWrites(path, 0);
  } catch (cause) {
    throw errorOf(path, cause);
  }
}

function errorOf(path: string, cause: unknown): Error {
  const isNamed = cause instanceof SqliteFileError || cause instanceof NewerFormatError;
  return isNamed ? cause : new SqliteFileError(path, QUESTION_FILE, cause);
}

function verifyRows(database: DatabaseSync): void {
  if (!hasTable(database, "question")) return;
  // A question that its index lacks would never be voted on after a start.
  const verdict = database.prepare("PRAGMA integrity_check(question)").get();
  if (verdict?.["integrity_check"] !== "ok") throw corruption("an index is damaged");
  const miscounted =
    "SELECT 1 FROM total WHERE count != (SELECT count(*) FROM question WHERE state = total.state)";
  if (database.prepare(miscounted).get() !== undefined) throw corruption("a count is damaged");
  const rowsOf = (sql: string): Iterable<SealedRow> => {
    const statement = database.prepare(sql);
    statement.setReturnArrays(true);
    return statement.iterate() as Iterable<unknown> as Iterable<SealedRow>;
  };
  for (const row of rowsOf(QUESTIONS)) questionOf(row);
  for (const row of rowsOf(RECORDS)) recordOf(row);
  if (hasTable(database, "notes")) for (const row of rowsOf(NOTES)) notesOf(row);
}

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, onTestFinished, test } from "vitest";
import { SqliteFileError } from "./file-error.ts";
import { openSqlite } from "./open-sqlite.ts";

const CREATE = "CREATE TABLE IF NOT EXISTS item (amount INTEGER)";
const DOUBLE = "UPDATE item SET amount = amount * 2";
const ADD_ONE = "UPDATE item SET amount = amount + 1";

const format = (...migrations) => ({
  name: "the list",
  migrations,
  remedies: { damaged: "remove it" },
});

/** A file as release 0.1.0 leaves it, with one item of amount 10. */
function unmarkedFile() {
  const folder = mkdtempSync(join(tmpdir(), "quorate-sqlite-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "list.db");
  const database = new DatabaseSync(path);
  database.exec(`PRAGMA journal_mode = WAL; ${CREATE}; INSERT INTO item VALUES (10)`);
  database.close();
  return path;
}

function amountAfterOpening(path, migrations, access = "owner") {
  const database = openSqlite(path, format(...migrations), access);
  const { amount } = database.prepare("SELECT amount FROM item").get();
  database.close();
  return amount;
}

test("an unmarked file keeps its rows, and each migration runs once and in order", () => {
  const path = unmarkedFile();
  expect(amountAfterOpening(path, [CREATE])).toBe(10);
  expect(amountAfterOpening(path, [CREATE, DOUBLE, ADD_ONE])).toBe(21);
  expect(amountAfterOpening(path, [CREATE, DOUBLE, ADD_ONE])).toBe(21);
});

test("each addition runs once, and a release that knows fewer still opens the file", () => {
  const path = unmarkedFile();
  const amountAfter = (...additions) => {
    using database = openSqlite(path, { ...format(CREATE), additions }, "owner");
    return database.prepare("SELECT amount FROM item").get().amount;
  };
  expect(amountAfter(DOUBLE)).toBe(20);
  expect(amountAfter(DOUBLE, ADD_ONE)).toBe(21);
  expect([amountAfter(), amountAfter(DOUBLE)]).toEqual([21, 21]);
  expect(() => amountAfter(DOUBLE, ADD_ONE, `${DOUBLE}; no SQL`)).toThrow("syntax error");
  expect(amountAfter(DOUBLE, ADD_ONE, DOUBLE)).toBe(42);
});

test("a guest does not migrate", () => {
  expect(amountAfterOpening(unmarkedFile(), [CREATE, DOUBLE], "guest")).toBe(10);
});

test.each(["exclusive", "owner", "guest"])("%s access refuses a newer file untouched", (access) => {
  const path = unmarkedFile();
  amountAfterOpening(path, [CREATE, DOUBLE]);
  const before = readFileSync(path);
  expect(() => openSqlite(path, format(CREATE), access)).toThrow(
    `the list ${path} has format version 2, and this release reads up to version 1`,
  );
  expect(readFileSync(path).equals(before)).toBe(true);
});

test("a migration that is killed finishes at the next start", async () => {
  const path = unmarkedFile();
  const countTo = (last) =>
    `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${last})`;
  // It spills 8 MB into the write-ahead log, and then computes for a minute or more.
  const slow = `${DOUBLE};
    CREATE TABLE filler AS ${countTo(2_000)} SELECT randomblob(4000) FROM n;
    ${countTo(1e9)} SELECT count(*) FROM n`;
  const program = `import { openSqlite } from "./open-sqlite.ts";
    openSqlite(...${JSON.stringify([path, format(CREATE, slow), "owner"])})`;
  const args = ["--conditions=@quorate/source", "--input-type=module", "-e", program];
  const child = spawn(process.execPath, args, { cwd: import.meta.dirname, stdio: "inherit" });
  onTestFinished(() => void child.kill("SIGKILL"));
  await expect.poll(() => statSync(`${path}-wal`).size).toBeGreaterThan(1_000_000);
  child.kill("SIGKILL");
  await once(child, "exit");
  expect(amountAfterOpening(path, [CREATE], "guest")).toBe(10);
  expect(amountAfterOpening(path, [CREATE, DOUBLE])).toBe(20);
});

test("a locked file and a damaged one are named with their remedies", () => {
  const path = unmarkedFile();
  const open = () => openSqlite(path, format(CREATE), "exclusive");
  const first = open();
  expect(open).toThrow(`${path} can't be opened (database is locked): another process uses it`);
  first.close();
  writeFileSync(path, Buffer.alloc(8_192));
  expect(open).toThrow(`the list ${path} can't be opened (file is not a database): remove it`);
});

test("a full or failing disk never gets the advice that is meant for the file's content", () => {
  const path = unmarkedFile();
  const filling = "PRAGMA max_page_count = 8; CREATE TABLE filler AS SELECT randomblob(99999)";
  const list = { ...format(CREATE, filling), remedies: { damaged: "remove", other: "remove" } };
  const full =
    /list\.db can't be written \(.*\): the disk is full\. Free some space, and keep this file$/;
  expect(() => openSqlite(path, list, "owner")).toThrow(full);
  expect(amountAfterOpening(path, [CREATE])).toBe(10);

  const said = (file, fields) =>
    new SqliteFileError(file, list, Object.assign(new Error("it fails"), fields)).message;
  for (const code of ["ENOSPC", "EDQUOT"])
    expect(said(path, { code, syscall: "fdatasync" })).toMatch(full);
  const noSharedMemory = { errcode: 4_874 };
  for (const fields of [noSharedMemory, { code: "EIO", syscall: "fdatasync" }])
    expect(said(path, fields)).toMatch(/: check its disk and its permissions$/);
  // This file system has no free blocks.
  expect(said("/proc/list.db", noSharedMemory)).toMatch(full);
});

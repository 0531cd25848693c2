import { readFileSync, writeFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { isDeepStrictEqual } from "node:util";
import { scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { openSqlite, verifySqlite } from "../sqlite/open-sqlite.ts";
import { FeedEntries } from "./feed-entries.ts";
import { createFeedFile, FEED_FILE } from "./feed-file.ts";

const DAMAGED = /the outcome feed .*\): stop the node, and move the file/;
const hashOf = (byte) => `0x${byte.repeat(32)}`;
const RECORD = { value: 1_500_000n, block: 70_000n, txHash: hashOf("cd"), singleEndpoint: false };
const resultOf = (byte) => ({
  ...RECORD,
  kind: "result",
  key: hashOf(byte),
  txId: `invoice-${byte}`,
  reason: null,
  forgedAtMs: null,
});

async function open(path) {
  const file = createFeedFile(path, { cluster: "0x01" });
  onTestFinished(() => file.close());
  await file.open();
  return file;
}

async function feedOfThree() {
  const path = scratchFile("feed");
  const file = await open(path);
  for (const byte of ["a1", "a2", "a3"]) file.append(resultOf(byte));
  file.putUnnamed({ ...RECORD, key: hashOf("b1") });
  const entries = file.entries(0, 3);
  await file.close();
  return { path, entries };
}

function change(path, sql) {
  using database = new DatabaseSync(path);
  database.exec(sql);
}

/** Appends entries as release 0.6.0 does, which knows only the first migration. */
function appendAsOlderRelease(path, count) {
  using database = openSqlite(path, { ...FEED_FILE, additions: [] }, "exclusive");
  database.exec(`
    WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})
    INSERT INTO entry
    SELECT NULL, i, 'result', randomblob(32), 'old-' || i, i, 1, NULL, NULL, 1, NULL FROM n`);
}

test("no flipped bit in an entry's page changes what the feed serves", async () => {
  const { path, entries } = await feedOfThree();
  change(path, "PRAGMA journal_mode = DELETE");
  const whole = readFileSync(path);
  const page = Math.floor(whole.indexOf("invoice-a2") / 4_096) * 4_096;
  // The page's header with its pointers to the rows, and the rows, which are stored from its end.
  const offsets = [...Array(4_096).keys()].filter(
    (at) => at < 14 || at >= whole.readUInt16BE(page + 5),
  );
  let refusals = 0;
  for (const [at, bit] of offsets.flatMap((at) => [0, 3, 7].map((bit) => [at, bit]))) {
    const bytes = Buffer.from(whole);
    bytes[page + at] ^= 1 << bit;
    writeFileSync(path, bytes, { flag: "r+" });
    using database = new DatabaseSync(path, { readOnly: true });
    let served = entries;
    try {
      const table = new FeedEntries(database);
      table.verifySize();
      served = table.between(0, 3);
    } catch (error) {
      expect(error.errcode & 0xff, `byte ${at}, bit ${bit}: ${String(error)}`).toBe(11);
      refusals++;
    }
    expect(isDeepStrictEqual(served, entries), `byte ${at}, bit ${bit}`).toBe(true);
  }
  expect(refusals).toBeGreaterThan(2.5 * offsets.length);
});

test.each([
  "UPDATE entry SET value = '9500000' WHERE position = 2",
  "UPDATE entry SET stamp = stamp + 1 WHERE position = 2",
  "UPDATE entry SET block = 1 << 60 WHERE position = 2",
  "DELETE FROM entry WHERE position = 2",
  "DELETE FROM entry_checksum WHERE position = 2",
])("after %s, reads of that entry and doctor name the damage", async (sql) => {
  const { path, entries } = await feedOfThree();
  verifySqlite(path, FEED_FILE);
  change(path, sql);
  expect(() => verifySqlite(path, FEED_FILE)).toThrow(DAMAGED);
  const file = await open(path);
  expect(() => file.entries(0, 3)).toThrow(DAMAGED);
  expect(() => file.stampAt(2)).toThrow(DAMAGED);
  expect([file.entries(0, 1), file.entries(2, 3)].flat()).toEqual([entries[0], entries[2]]);
});

test("a damaged key does not hide its entry, and a lost last entry is noticed", async () => {
  const { path } = await feedOfThree();
  change(path, `UPDATE entry SET key = x'${"a2".repeat(31)}00' WHERE position = 2`);
  const file = await open(path);
  expect(() => file.entriesOf(hashOf("a2"))).toThrow(DAMAGED);
  await file.close();
  change(path, "DELETE FROM entry WHERE position = 3");
  await expect(open(path)).rejects.toThrow("entry 3 is missing");
});

test("a damaged index of the keys hides no entry, and doctor notices it", async () => {
  const { path } = await feedOfThree();
  const bytes = readFileSync(path);
  const database = new DatabaseSync(path);
  const index = database.prepare("SELECT rootpage FROM sqlite_schema WHERE name = 'by_key'").get();
  database.close();
  bytes[bytes.indexOf(Buffer.alloc(6, 0xa2), (index.rootpage - 1) * 4_096) + 5] ^= 1;
  writeFileSync(path, bytes);
  expect(() => verifySqlite(path, FEED_FILE)).toThrow("an index is damaged");
  const file = await open(path);
  expect(() => file.entriesOf(hashOf("a2"))).toThrow(DAMAGED);
});

test("a lost result has its entry's value, and a damaged key is noticed", async () => {
  const { path } = await feedOfThree();
  const lost = ["a2", "b1"].map((byte) => ({ key: hashOf(byte), value: RECORD.value }));
  const file = await open(path);
  for (const { key } of lost) file.putLost(key);
  expect(file.listLost(9)).toEqual(lost);
  file.putLost(hashOf("a4"));
  expect(() => file.listLost(9)).toThrow(DAMAGED);
});

test("a result that is damaged while it waits for its id is never returned", async () => {
  const { path } = await feedOfThree();
  change(path, "UPDATE unnamed SET value = '9500000'");
  expect(() => verifySqlite(path, FEED_FILE)).toThrow(DAMAGED);
  const file = await open(path);
  expect(() => file.getUnnamed(hashOf("b1"))).toThrow(DAMAGED);
  expect(() => file.listUnnamed(9, 9)).toThrow(DAMAGED);
});

test("entries of 0.6.0 keep their cursors, and get checksums across restarts and a rollback", async () => {
  const path = scratchFile("feed");
  appendAsOlderRelease(path, 2_500);
  verifySqlite(path, FEED_FILE);
  const first = await open(path);
  first.append(resultOf("a1"));
  const entries = first.entries(0, 2_501);
  expect([entries[1_999].stamp, first.addChecksums()]).toEqual([2_000, true]);
  await first.close();
  appendAsOlderRelease(path, 10);
  verifySqlite(path, FEED_FILE);

  const second = await open(path);
  expect([second.addChecksums(), second.addChecksums()]).toEqual([true, false]);
  expect(second.entries(0, 2_501)).toEqual(entries);
  expect(entries.flatMap(({ key }) => second.entriesOf(key))).toEqual(entries);
  await second.close();
  change(path, "UPDATE entry SET value = '0' WHERE position IN (1, 1001, 2511)");
  const third = await open(path);
  for (const position of [1, 1_001, 2_511])
    expect(() => third.stampAt(position)).toThrow(`entry ${position} is damaged`);
});

test("the checksums' encoding never changes", async () => {
  const path = scratchFile("feed");
  const file = await open(path);
  file.putUnnamed({ ...RECORD, key: hashOf("b1") });
  await file.close();
  using database = new DatabaseSync(path);
  new FeedEntries(database).append(resultOf("a1"), 5);
  const sql = "SELECT crc FROM entry_checksum UNION ALL SELECT crc FROM unnamed_checksum";
  expect(
    database
      .prepare(sql)
      .all()
      .map(({ crc }) => crc),
  ).toEqual([3_051_174_224, 4_246_699_090]);
});

import { hash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { atomically } from "../sqlite/atomically.ts";
import { openSqlite, verifySqlite } from "../sqlite/open-sqlite.ts";
import { SPENT_INDEX } from "./databases.ts";
import { SpentTable } from "./spent-table.ts";

const keyOf = (number) => `0x${hash("sha256", String(number))}`;
const keysFrom = (first, count) =>
  Array.from({ length: count }, (_, i) => ({ key: keyOf(first + i), value: BigInt(first + i) }));

function withTable(path, work) {
  using database = openSqlite(path, SPENT_INDEX, "exclusive");
  const table = new SpentTable(database);
  return work(table, (keys) => atomically(database, () => table.add(keys)), database);
}

/** Release 0.6.0 knows only the first addition. */
function addAsOlderRelease(path, keys) {
  const format = { ...SPENT_INDEX, additions: SPENT_INDEX.additions.slice(0, 1) };
  using database = openSqlite(path, format, "exclusive");
  const insert = database.prepare("INSERT OR IGNORE INTO spent VALUES (unhex(?), ?)");
  for (const { key, value } of keys) insert.run(key.slice(2), `${value}`);
}

test("no flipped bit in a page of keys makes a spent key look unused, or changes its value", () => {
  const path = scratchFile("spent");
  const keys = keysFrom(1_500_000, 5);
  withTable(path, (_, add, database) => {
    add(keys);
    database.exec("PRAGMA journal_mode = DELETE");
  });
  const whole = readFileSync(path);
  const page = Math.floor(whole.indexOf("1500002") / 4_096) * 4_096;
  // The page's header with its pointers to the rows, and the rows, which are stored from its end.
  const offsets = [...Array(4_096).keys()].filter(
    (at) => at < 18 || at >= whole.readUInt16BE(page + 5),
  );
  let refusals = 0;
  for (const [at, bit] of offsets.flatMap((at) => [0, 3, 7].map((bit) => [at, bit]))) {
    const bytes = Buffer.from(whole);
    bytes[page + at] ^= 1 << bit;
    writeFileSync(path, bytes, { flag: "r+" });
    using database = new DatabaseSync(path, { readOnly: true });
    const table = new SpentTable(database);
    for (const { key, value } of keys) {
      let found = value;
      try {
        found = table.get(key);
      } catch (error) {
        expect(error.errcode & 0xff, `byte ${at}, bit ${bit}: ${String(error)}`).toBe(11);
        refusals++;
      }
      expect(found, `byte ${at}, bit ${bit}`).toBe(value);
    }
  }
  expect(refusals).toBeGreaterThan(2.5 * offsets.length);
});

test("keys that share a bucket are told apart, and a repeated key leaves its sum valid", () => {
  const [a, b, c] = ["00", "01", "ff"].map((last) => `0x${"ff".repeat(31)}${last}`);
  withTable(scratchFile("spent"), (table, add, database) => {
    add([a, c, a].map((key, at) => ({ key, value: BigInt(at) })));
    expect([a, b, c].map((key) => table.get(key))).toEqual([0n, undefined, 1n]);
    // The encoding never changes.
    expect({ ...database.prepare("SELECT * FROM bucket").get() }).toEqual({
      number: 2 ** 48 - 1,
      crc_sum: 4_469_476_620,
    });
  });
});

test("keys of 0.6.0 get checksums across restarts and a rollback, and doctor verifies them", () => {
  const path = scratchFile("spent");
  const keys = keysFrom(0, 2_700);
  const valuesIn = (table) => keys.map(({ key }) => table.get(key));
  addAsOlderRelease(path, keys.slice(0, 2_500));
  verifySqlite(path, SPENT_INDEX);
  withTable(path, (table, add) => {
    expect(table.addChecksums()).toBe(true);
    add(keys.slice(2_500, 2_600));
  });
  verifySqlite(path, SPENT_INDEX);
  const finish = (table) => [table.addChecksums(), table.addChecksums()];
  expect(withTable(path, finish)).toEqual([true, false]);

  addAsOlderRelease(path, keys.slice(2_600));
  verifySqlite(path, SPENT_INDEX);
  withTable(path, (table, _, database) => {
    expect(valuesIn(table)).toEqual(keys.map(({ value }) => value));
    expect([table.addChecksums(), ...finish(table)]).toEqual([true, true, false]);
    expect(valuesIn(table)).toEqual(keys.map(({ value }) => value));
    database.exec("DELETE FROM spent WHERE value = '2650'");
    expect(() => table.get(keyOf(2_650))).toThrow("a key or its value is damaged");
  });
  expect(() => verifySqlite(path, SPENT_INDEX)).toThrow(/is damaged\): move it/);
});

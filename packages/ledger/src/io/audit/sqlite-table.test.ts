import { DatabaseSync } from "node:sqlite";
import { prng } from "@quorate/testkit";
import { expect, test } from "vitest";
import { SqliteTable } from "./sqlite-table.ts";

function open(cachedMax: number) {
  const database = new DatabaseSync(":memory:");
  database.exec("CREATE TABLE t (key TEXT PRIMARY KEY, value TEXT); BEGIN");
  const table = new SqliteTable(database, "t", { encode: String, decode: Number }, cachedMax);
  return { database, table };
}

test.each([1, 4, 50])("a table that caches %i rows behaves as a Map, order included", (size) => {
  const random = prng(size);
  const { table } = open(size);
  const map = new Map();
  for (let step = 0; step < 3_000; step++) {
    const key = `key-${random.below(12)}`;
    const draw = random.below(100);
    if (draw < 40) for (const one of [table, map]) one.set(key, step % 7);
    else if (draw < 60) for (const one of [table, map]) one.delete(key);
    else if (draw < 61) for (const one of [table, map]) one.clear();
    else if (draw < 95) expect(table.get(key)).toBe(map.get(key));
    else expect([table.size, [...table]]).toEqual([map.size, [...map]]);
  }
});

test("nothing is written after the transaction was rolled back", () => {
  const { database, table } = open(4);
  table.set("key", 1);
  database.exec("ROLLBACK");
  expect(table.size).toBe(0);
});

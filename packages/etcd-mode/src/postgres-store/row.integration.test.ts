import { expect, test } from "vitest";
import { arrayParameter } from "./row.ts";
import { usePostgres } from "./testing/database.ts";

const { admin } = await usePostgres();

test.each([
  ["text", ["a", "", " b ", "NULL", null, "{c,d}", "é😀"]],
  ["text", ['a"b', "c\\d", "e\nf"]],
  ["text", []],
  ["numeric", [0n, 2n ** 256n - 1n, null, 7]],
  ["boolean", [true, false, undefined]],
  ["bytea", [Uint8Array.of(0, 92, 34), null]],
])("a list of %s reaches PostgreSQL as pg would send it: %o", async (type, values) => {
  const read = async (list) => (await admin.query(`SELECT $1::${type}[]::text AS t`, [list])).rows;
  expect(await read(arrayParameter(values))).toEqual(await read(values));
});

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { RecentCache } from "./recent-cache.ts";
import { forAll } from "./testing/fixtures.ts";

test("a cache never answers with an outdated value", async () => {
  const step = fc.tuple(fc.constantFrom("set", "delete", "memo"), fc.nat(8), fc.option(fc.nat()));
  await forAll(200, fc.array(step, { minLength: 60 }), (steps) => {
    const cache = new RecentCache(3);
    const stored = new Map();
    const read = (key) => stored.get(key) ?? null;
    for (const [kind, key, value] of steps) {
      if (kind !== "memo") stored.set(key, value);
      if (kind === "memo") expect(cache.memo(key, read)).toBe(read(key));
      else cache[kind](key, value);
    }
  });
});

test("it keeps the newest entries, null among them, and never more than twice its size", () => {
  const cache = new RecentCache(10);
  const keys = [...Array(100).keys()];
  for (const key of keys) {
    cache.set(key, null);
    const kept = keys.filter((one) => cache.get(one) === null);
    expect(kept.slice(-10)).toEqual(keys.slice(0, key + 1).slice(-10));
    expect(kept.length).toBeLessThanOrEqual(20);
  }
});

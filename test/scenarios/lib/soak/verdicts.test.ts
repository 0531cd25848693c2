import { expect, test } from "vitest";
import { growthOf, leftoverKeys } from "./growth.ts";
import { differences } from "./outcomes.ts";

const ABORTS = new Set(["split"]);

test("of a finished id only an abort's decision and violations may stay in etcd", () => {
  const good = [
    "config/epoch",
    "decisions/split",
    "violations/split/peer/SILENT_FAILURE",
    "votes/young/trustee-1",
    "batches/0x01",
  ];
  const bad = [
    "decisions/old",
    "transactions/split",
    "violations/old/peer/SILENT_FAILURE",
    "locks/open/old",
    "new/1",
  ];
  expect(leftoverKeys([...good, ...bad], new Set(["young"]), ABORTS)).toEqual(bad);
});

test("a batch that outlives all ids is left over, and so are piles of locks", () => {
  expect(leftoverKeys(["batches/0x01"], new Set(), ABORTS)).toEqual(["batches/0x01"]);
  const locks = Array.from({ length: 60 }, (_, i) => `locks/${i}`);
  expect(leftoverKeys(locks, new Set(), ABORTS)).toHaveLength(10);
});

test("a sawtooth is no growth, and a leak beneath it is", () => {
  const sawtooth = Array.from({ length: 100 }, (_, i) => 200 + 10 * (i % 5));
  expect(growthOf(sawtooth).percent).toBe(0);
  expect(growthOf(sawtooth.map((mib, i) => mib + i / 3)).percent).toBeGreaterThan(10);
});

test("a lost, a repeated and a foreign fact are each found", () => {
  expect(differences("the chain", ["a", "b"], ["b", "a"])).toEqual([]);
  expect(differences("the chain", ["a", "b"], ["b", "b", "c"])).toEqual([
    "the chain: 1 missing, such as a",
    "the chain: 2 too many, such as b, c",
  ]);
});

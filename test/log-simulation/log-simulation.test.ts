import { expect, test } from "vitest";
import { playBlocks } from "./lib/any-blocks.ts";
import { runSeed } from "./lib/storm.ts";

// The short version of `npm run sim:log`.

const SEEDS = Array.from({ length: 12 }, (_, i) => i + 1);

test("a dozen runs break no law", async () => {
  const runs = [];
  for (const seed of SEEDS) runs.push(await runSeed(seed));
  expect(runs.filter(({ broken }) => broken.length > 0)).toEqual([]);
  for (const seen of ["claims", "aborts", "lies", "lost writes"])
    expect(
      runs.some(({ counts }) => counts[seen] > 0),
      seen,
    ).toBe(true);
});

test("a seed repeats its run", async () => {
  expect(await runSeed(1)).toEqual(await runSeed(1));
});

test.for([1, 2, 3, 4, 5, 6])("no valid block makes execution throw: seed %i", async (seed) => {
  const { broken, counts } = await playBlocks(seed);
  expect(broken).toEqual([]);
  expect(counts.blocks).toBeGreaterThan(20);
});

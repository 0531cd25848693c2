import { expect, test } from "vitest";
import { cover, lacksBlock, reachesDeployment, rewound } from "./coverage.ts";

const range = (from: number, through: number) => ({
  fromBlock: BigInt(from),
  throughBlock: BigInt(through),
});
const read = (from: number, through: number, hasDeployment = false) => ({
  ...range(from, through),
  hasDeployment,
});
const COMPLETE = { throughBlock: 10n, holes: [] };

test("skipped blocks are a hole until they are read", () => {
  const skipped = cover(COMPLETE, read(20, 21));
  expect(skipped).toEqual({ throughBlock: 21n, holes: [range(11, 19)] });
  const split = cover(skipped, read(14, 15));
  expect(split.holes).toEqual([range(11, 13), range(16, 19)]);
  expect(cover(split, read(5, 20))).toEqual({ throughBlock: 21n, holes: [] });
});

test("only the deployment ends a new file's search, not block 0", () => {
  const begun = cover(null, read(8, 10));
  expect(cover(begun, read(3, 7, true))).toEqual(COMPLETE);
  const missed = cover(begun, read(0, 7));
  expect([missed.holes, reachesDeployment(missed)]).toEqual([[range(0, 10)], false]);
});

test("the list of holes is bounded, and still has every unread block", () => {
  const blocks = Array.from({ length: 100 }, (_, i) => 12 + 2 * i);
  const coverage = blocks.map((block) => read(block, block)).reduce(cover, COMPLETE);
  expect(coverage.holes).toHaveLength(32);
  expect(blocks.filter((block) => !lacksBlock(coverage, BigInt(block - 1)))).toEqual([]);
});

test("a rewind takes back the blocks above the shared one, or all if none is shared", () => {
  const before = { throughBlock: 10n, holes: [range(4, 8)] };
  const after = (sharedBlock) => rewound(before, { atMs: 1, sharedBlock, final: 7n });
  expect(after(5n)).toEqual({ throughBlock: 5n, holes: [range(4, 5)] });
  expect(after(null)).toEqual({ throughBlock: 7n, holes: [range(1, 7)] });
});

import { LIMITS } from "@quorate/core";
import { expect, test } from "vitest";
import { RecentRecords } from "./recent-records.ts";

const blockOf = (number) => ({ number, hash: `0x${number}` });
const ids = (prefix, count) => Array.from({ length: count }, (_, i) => `${prefix}-${i}`);

test("a watched record keeps its first sighting, however many others pass before that block is final", async () => {
  let recent = 1_000n;
  const records = new RecentRecords({
    finalizedHead: async () => blockOf(recent),
    blockAt: async (number) => blockOf(number),
    recordsOf: async (txIds) => txIds.map(() => ({ value: 7n })),
  });
  const watched = ids("old", LIMITS.watchedResultsMax);
  for (; recent < 1_005n; recent++) {
    await records.recordsOf(watched, blockOf(1n), {});
    await records.recordsOf(ids(`new-${recent}`, LIMITS.viewTransactionsMax / 2), blockOf(1n), {});
  }
  const seen = await records.recordsOf(watched, blockOf(1_000n), {});
  expect(new Set(seen.map(({ blockNumber }) => blockNumber))).toEqual(new Set([1_000n]));
});

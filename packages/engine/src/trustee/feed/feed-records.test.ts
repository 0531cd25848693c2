// packages/node/src/http/outcome-route.test.ts covers the whole feed. These tests have many blocks.
import { Problems } from "@quorate/runtime";
import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { testScope } from "../../testing/fixtures.ts";
import { FeedRecords } from "./feed-records.ts";

const COVERED = { fromBlock: 1n, throughBlock: 10n, hasDeployment: true };

/** Each even block has one record, whose key is the block's number. They come newest first. */
function recordsIn(fromBlock, throughBlock) {
  const keys = [];
  for (let block = throughBlock; block >= fromBlock; block--)
    if (block % 2n === 0n) keys.push({ key: Number(block), value: 7n, block });
  return { keys, hasDeployment: fromBlock <= 3n && 3n <= throughBlock };
}

/** The contract was deployed in block 3. Each write takes 100 ms. */
async function start(coverage) {
  const clock = new SimClock();
  const logger = memoryLogger();
  const writes = [];
  const writer = {
    coverage,
    addRecords: async (records, covered) => {
      writer.coverage = covered;
      writes.push(records.map(({ key }) => key));
      await clock.sleep(100);
    },
  };
  const chain = {
    recordedIn: vi.fn(async (from, through) => recordsIn(from, through)),
    charterInForce: async () => ({}),
  };
  const problems = new Problems({ clock, logger });
  const records = new FeedRecords({}, { clock, logger, problems, writer, chain, onStored() {} });
  void records.run(testScope());
  await clock.advance(1);
  const pass = (fromBlock, throughBlock, final = throughBlock) =>
    records.onRecorded({ fromBlock, throughBlock, final, ...recordsIn(fromBlock, throughBlock) });
  return { clock, writes, writer, chain, records, pass };
}

test("ranges that arrive during a write are joined, and each record is written once, in order", async () => {
  const { clock, writes, writer, chain, records, pass } = await start(COVERED);
  pass(11n, 14n);
  await clock.advance(50);
  pass(15n, 16n);
  pass(13n, 14n);
  pass(17n, 19n);
  expect([records.isComplete, records.completeThrough]).toEqual([false, 14n]);
  await clock.advance(1_000);
  expect([writes, writer.coverage]).toEqual([
    [
      [12, 14],
      [16, 18],
    ],
    { ...COVERED, throughBlock: 19n },
  ]);
  expect([records.isComplete, chain.recordedIn.mock.calls]).toEqual([true, []]);
});

test("the blocks before a range are read first, and the feed has a gap until then", async () => {
  const { clock, writes, records, pass } = await start(COVERED);
  pass(11n, 12n);
  pass(15n, 16n);
  expect(records.completeThrough).toBeNull();
  await clock.advance(1_000);
  expect([writes.flat(), records.completeThrough]).toEqual([[12, 14, 16], 16n]);
});

test("a feed is complete only near a recent head, and stalled only without progress", async () => {
  const { clock, records, pass } = await start(COVERED);
  const after = async (ms) => {
    await clock.advance(ms);
    return [records.isComplete, records.completeThrough, records.problem !== null];
  };
  pass(11n, 10n);
  expect(await after(29_999)).toEqual([true, 10n, false]);
  pass(11n, 12n, 99n);
  expect(await after(1_000)).toEqual([false, null, false]);
  pass(11n, 12n, 99n);
  expect(await after(29_000)).toEqual([false, null, true]);
});

test.each([
  [[1n, 4n], [5n, 6n], 1n],
  [[1n, 2n], [3n, 6n], 1n],
  [[5n, 5n], [6n, 6n], 0n],
])(
  "a new file that gets %s and %s searches back only for the deployment",
  async (first, second, fromBlock) => {
    const { clock, writes, writer, records, pass } = await start(null);
    expect(records.isFilling).toBe(true);
    for (const range of [first, second]) pass(...range);
    await clock.advance(2_000);
    expect(writer.coverage).toEqual({ fromBlock, throughBlock: 6n, hasDeployment: true });
    expect([writes.flat().includes(4), records.isFilling]).toEqual([true, false]);
  },
);

test("earlier records are no longer awaited once their reads have failed for 30 s", async () => {
  const { clock, chain, records, pass } = await start(null);
  chain.recordedIn.mockRejectedValue(new Error("they are pruned"));
  pass(9n, 10n);
  await clock.advance(29_000);
  expect(records.isFilling).toBe(true);
  await clock.advance(1_000);
  expect(records.isFilling).toBe(false);
});

// packages/node/src/http/outcome-route.test.ts covers the whole feed. These tests have many blocks.
import { Problems } from "@quorate/core/runtime";
import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { testScope } from "../../testing/fixtures.ts";
import { FeedRecords } from "./feed-records.ts";

const COVERED = { throughBlock: 10n, holes: [] };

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
  const follower = {
    pollMs: 20_000,
    final: {},
    rewinds: [],
    isFilling: (holes) => holes.length > 0,
    fillHoles() {},
  };
  const problems = new Problems({ clock, logger });
  const calls = { onStoring() {}, onStored() {} };
  const records = new FeedRecords({}, { clock, logger, problems, writer, follower, ...calls });
  void records.run(testScope());
  await clock.advance(1);
  const pass = (fromBlock, throughBlock, final = throughBlock) =>
    records.onRecorded({
      fromBlock,
      throughBlock,
      final,
      headAtMs: final === throughBlock ? clock.monotonicMs() : null,
      ...recordsIn(fromBlock, throughBlock),
    });
  return { clock, writes, writer, records, pass };
}

test("ranges that arrive during a write are joined, and each record is written once, in order", async () => {
  const { clock, writes, writer, records, pass } = await start(COVERED);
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
  expect(records.isComplete).toBe(true);
});

test("a range that skips blocks leaves a hole, and the feed is incomplete while it is being filled", async () => {
  const { clock, writes, records, pass } = await start(COVERED);
  pass(11n, 12n);
  pass(15n, 16n);
  await clock.advance(1_000);
  expect([records.completeThrough, records.waiting]).toEqual([
    null,
    expect.stringContaining("blocks 13 to 14"),
  ]);
  pass(13n, 14n, 16n);
  await clock.advance(1_000);
  expect([writes.flat(), records.completeThrough]).toEqual([[12, 16, 14], 16n]);
});

test("a feed is complete only near a recent head, and stalled only without progress", async () => {
  const { clock, records, pass } = await start(COVERED);
  const after = async (ms) => {
    await clock.advance(ms);
    return [records.isComplete, records.completeThrough, records.problem !== null];
  };
  pass(11n, 10n);
  expect(await after(44_999)).toEqual([true, 10n, false]);
  pass(11n, 12n, 99n);
  expect(await after(1_000)).toEqual([false, null, false]);
  pass(11n, 12n, 99n);
  expect(await after(44_000)).toEqual([false, null, true]);
});

test("records that a stalled disk can't take are dropped, and leave a hole", async () => {
  const { clock, writer, pass } = await start(COVERED);
  for (let block = 11n; block <= 1_011n; block++) pass(block, block);
  await clock.advance(2_000);
  expect(writer.coverage).toEqual({
    throughBlock: 1_011n,
    holes: [{ fromBlock: 11n, throughBlock: 1_010n }],
  });
});

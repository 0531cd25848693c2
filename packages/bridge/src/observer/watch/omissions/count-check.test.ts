// omissions.test.ts covers these checks in a whole watch.

import { Problems } from "@quorate/core/runtime";
import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { Doubt } from "../../../deposits/errors.ts";
import { WATCH_LIMITS } from "../../limits.ts";
import { fitnessOf } from "../watch-state.ts";
import { CountCheck } from "./count-check.ts";

const START = 3;

/** `emitted` and `found` are the blocks of the guard's events, and of those that the watch has. */
function setUp() {
  const clock = new SimClock();
  const problems = new Problems({ clock, logger: memoryLogger() });
  const world = { emitted: [4], found: [4], rereads: [], isRelisting: false, onRead: () => {} };
  const upTo = (blocks, last) => blocks.filter((block) => block <= last).length;
  const follower = {
    hasCaughtUp: true,
    cursor: { block: 0 },
    hashesUpTo: (block) => upTo(world.found, block),
    reread: (from, last) => world.rereads.push([from, last]),
    isRelisting: () => world.isRelisting,
    endRelisting: () => (world.isRelisting = false),
  };
  const reader = { paidAndHeldCount: (block) => (world.onRead(), upTo(world.emitted, block)) };
  const guard = { readAgreed: async (_, read) => read(reader) };
  const check = new CountCheck(
    { startBlock: START, pollMs: 2_000 },
    { guard, follower, problems, clock, isApprovalGuard: () => true },
  );
  /** Compares at each of these blocks. @returns whether the watch is then healthy, or even blind */
  const compareAt = async (...blocks) => {
    for (follower.cursor.block of blocks) await clock.advance(await check.compare());
    const { lapses, isBlind } = fitnessOf(check.duties(), []);
    if (isBlind) return "blind";
    return lapses.length > 0 ? "behind" : "healthy";
  };
  return Object.assign(world, { clock, problems, follower, check, compareAt });
}

test("a missing event is reported at the second comparison, and searched for with backoff", async () => {
  const world = setUp();
  world.emitted.push(12);
  expect(await world.compareAt(10, 20)).toBe("healthy");
  expect([await world.compareAt(30), world.rereads]).toEqual(["behind", [[11, 20]]]);
  expect(world.problems.checks()).toMatchObject([{ name: "event count", ok: false }]);
  await world.compareAt(40, 50);
  expect(world.rereads).toEqual([
    [11, 20],
    [11, 20],
  ]);
  world.isRelisting = true;
  await world.clock.advance(WATCH_LIMITS.behindMsMax);
  expect([await world.compareAt(60), world.rereads.length]).toEqual(["blind", 2]);
  world.found.push(12);
  expect([await world.compareAt(70), world.isRelisting]).toEqual(["healthy", false]);
});

test("receipts that are always one comparison late are no mismatch", async () => {
  const world = setUp();
  for (const block of [10, 20, 30]) {
    world.found = [...world.emitted];
    world.emitted.push(block);
    expect(await world.compareAt(block)).toBe("healthy");
  }
  await world.compareAt(40);
  expect(world.rereads).toEqual([[21, 30]]);
});

test.each([
  ["no match yet", [], [START, 20]],
  ["a false match at that block", [20], [START, 20]],
  ["a match in a block that a reorg has replaced", [15], [9, 20], 8],
])("after %s, the search begins early enough", async (_, matched, range, rewindTo) => {
  const world = setUp();
  await world.compareAt(...matched);
  if (rewindTo !== undefined) world.check.rewind(rewindTo);
  world.emitted.push(9);
  await world.compareAt(20, 20);
  expect(world.rereads).toEqual([range]);
});

test.each([
  ["before it", (world) => world.check.rewind(9), "healthy"],
  ["during it", (world) => (world.onRead = () => world.check.rewind(10)), "healthy"],
  ["of later blocks", (world) => world.check.rewind(10), "behind"],
])("a mismatch counts only if its block remains: a reorg %s", async (_, reorg, verdict) => {
  const world = setUp();
  world.found = [];
  await world.compareAt(10);
  reorg(world);
  expect(await world.compareAt(10)).toBe(verdict);
});

test("a count that stays unreadable makes the watch unhealthy, once it has caught up", async () => {
  const world = setUp();
  world.onRead = () => {
    throw new Doubt("the endpoints disagree");
  };
  world.follower.hasCaughtUp = false;
  await world.compareAt(5);
  expect(world.problems.checks()).toEqual([]);
  world.follower.hasCaughtUp = true;
  expect([await world.compareAt(5, 5, 5), await world.compareAt(5)]).toEqual(["healthy", "behind"]);
  world.onRead = () => {};
  expect(await world.compareAt(5)).toBe("healthy");
});

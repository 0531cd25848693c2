import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { testScope } from "../testing/fixtures.ts";
import { ReadableProblems } from "../testing/readable-problems.ts";
import { RollbackResponse } from "./rollback-response.ts";

/** The node knew of a rollback at 1 ms when it started. */
function setUp(leaderEpoch, frozen = null) {
  const clock = new SimClock();
  const follower = { lastAtMs: 1, isSure: false, lost: [] };
  const seen = { offered: [], onRollback: vi.fn() };
  const response = new RollbackResponse({ leaderEpoch }, 1, {
    clock,
    problems: new ReadableProblems({ clock, logger: memoryLogger() }),
    rollbacks: {
      lastAtMs: () => follower.lastAtMs,
      isSure: () => follower.isSure,
      lost: () => follower.lost,
    },
    outcomes: { setLost: (txIds) => (seen.offered = txIds) },
    submissions: { senderState: async () => ({ frozen }) },
    onRollback: seen.onRollback,
    onOffered: () => {},
  });
  void response.run(testScope());
  const after = async (changes) => {
    Object.assign(follower, changes);
    await clock.advance(5_000);
    return [seen.onRollback.mock.calls.length, seen.offered];
  };
  return after;
}

test("a new rollback freezes once, and nothing is offered afterwards", async () => {
  const after = setUp(2n);
  expect(await after({ isSure: true, lost: ["a"] })).toEqual([0, ["a"]]);
  expect(await after({ lastAtMs: 2, lost: ["a", "b"] })).toEqual([1, []]);
  expect(await after({ lastAtMs: 3 })).toEqual([1, []]);
});

test("a rollback that the follower finds at a restart freezes too", async () => {
  expect(await setUp(2n)({ lastAtMs: 2 })).toEqual([1, []]);
});

test("a restart without a reset offers nothing", async () => {
  expect(await setUp(2n, { reason: "a rollback" })({ isSure: true, lost: ["a"] })).toEqual([0, []]);
});

test("after a reset, the rollback found at the start is repaired, and only a later one freezes", async () => {
  const after = setUp(1n);
  await after({ lastAtMs: 2 });
  expect(await after({ isSure: true, lost: ["a"] })).toEqual([0, ["a"]]);
  expect(await after({ lost: [] })).toEqual([0, []]);
  expect(await after({ lastAtMs: 3 })).toEqual([1, []]);
});

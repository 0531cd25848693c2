import { expect, test } from "vitest";
import { overdueOf } from "./overdue-deposits.ts";

const HOUR_MS = 3_600_000;
const NOW_MS = 100 * HOUR_MS;
const ago = (ms) => new Date(NOW_MS - ms).toISOString();
const unpaidFor = (stage, ageMs) => ({ stage, count: 1, oldestSeenAt: ago(ageMs) });

test.each([
  ["voting", HOUR_MS - 1, false],
  ["voting", HOUR_MS, true],
  ["displaced", 0, true],
  ["unforeseen", HOUR_MS, true],
  ["held", 24 * HOUR_MS, false],
  ["reverts", 24 * HOUR_MS, false],
])("a deposit in the stage %s, after %i ms, is overdue: %s", (stage, ageMs, isOverdue) => {
  expect(overdueOf({ unpaid: [unpaidFor(stage, ageMs)] }, NOW_MS) !== null).toBe(isOverdue);
});

test("an unverified transaction counts after an hour, and the oldest cause gives the time", () => {
  expect(overdueOf({ unpaid: [], unverifiedSince: ago(HOUR_MS - 1) }, NOW_MS)).toBeNull();
  const unpaid = [unpaidFor("held", 5 * HOUR_MS), unpaidFor("voting", 2 * HOUR_MS)];
  expect(overdueOf({ unpaid, unverifiedSince: ago(3 * HOUR_MS) }, NOW_MS)).toEqual({
    unpaid: [unpaid[1]],
    hasUnverified: true,
    since: ago(3 * HOUR_MS),
  });
});

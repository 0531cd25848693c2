import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { BatchScheduler } from "./batch-scheduler.ts";

const SURCHARGE = 86_000n;
const firstApprovals = (holds: number) => BigInt(24_000 + 116_000 * holds);

/** How many holds of an endless flood are approved before the budget is used up. */
async function approvedBy(settings, surcharge: bigint, gasOf: (holds: number) => bigint) {
  let approved = 0;
  const guardian = {
    readSlotSurcharge: async () => surcharge,
    approve: async (logHashes) =>
      logHashes.length === 0
        ? { kind: "pending" }
        : { kind: "approved", logHashes, gasUsed: gasOf(logHashes.length) },
  };
  const holds = { toApprove: (count) => Array(count).fill("0x"), noteApproved: () => approved++ };
  const counters = { approvals: { inc: () => {} } };
  const dependencies = { guardian, counters, clock: new SimClock(), logger: memoryLogger() };
  const scheduler = new BatchScheduler({ pollMs: 1, ...settings }, holds, dependencies);
  for (let round = 0; round < 50; round++) await scheduler.sendBatch(new AbortController().signal);
  expect(scheduler.problem).toContain("gas budget is used up");
  return approved;
}

test.each([
  ["at the old price of storage", {}, 0n, (holds) => BigInt(30_000 * holds), 322],
  ["after a repricing, by their receipts", {}, SURCHARGE, firstApprovals, 85],
  ["that are second, and so cheap", {}, SURCHARGE, (holds) => BigInt(20_000 * holds), 312],
  ["whose receipts claim no gas", {}, SURCHARGE, () => 0n, 312],
  ["whose receipts claim a whole block", {}, SURCHARGE, () => 60_000_000n, 85],
  ["on a chain with other units of gas", {}, 0n, () => 10n ** 9n, 322],
  ["under an explicit budget", { approvalGasPerHour: 10_000_000 }, SURCHARGE, firstApprovals, 322],
])("ten million gas limit approvals %s", async (_which, settings, surcharge, gasOf, holds) => {
  expect(await approvedBy(settings, surcharge, gasOf)).toBe(holds);
});

test("failures back off, and approvals that stay unmined are reported until one is mined", async () => {
  const clock = new SimClock();
  const guardian = { readSlotSurcharge: async () => 0n, approve: vi.fn() };
  const holds = { toApprove: () => ["0x01", "0x02"], noteApproved: () => {} };
  const counters = { approvals: { inc: vi.fn() } };
  const dependencies = { guardian, counters, clock, logger: memoryLogger() };
  const scheduler = new BatchScheduler({ pollMs: 10 }, holds, dependencies);
  const after = async (ms, outcome) => {
    await clock.advance(ms);
    guardian.approve.mockResolvedValue({ ...outcome, logHashes: holds.toApprove(), gasUsed: 0n });
    return [await scheduler.sendBatch(), scheduler.problem];
  };
  const [failed, pending] = [{ kind: "failed", problem: "no funds" }, { kind: "pending" }];
  expect(await after(5, failed)).toEqual([10, "no funds"]);
  expect(await after(0, failed)).toEqual([20, "no funds"]);
  expect(await after(119_999, pending)).toEqual([10, null]);
  expect(await after(1, pending)).toEqual([10, expect.any(String)]);
  expect(await after(0, { kind: "approved" })).toEqual([10, null]);
  expect(await after(0, failed)).toEqual([10, "no funds"]);
  expect(counters.approvals.inc.mock.calls).toEqual([[{}, 2]]);
});

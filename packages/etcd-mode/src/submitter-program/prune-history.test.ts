import { Problems, runTogether } from "@quorate/core/runtime";
import { memoryLogger, SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { pruningJobs } from "./prune-history.ts";

test("only rows with a period are pruned, in steps, and again after a failure", async () => {
  const clock = new SimClock();
  const left = { deliveries: 50, receipts: 2_500 };
  let isAway = true;
  const take =
    (kind) =>
    async ({ limit }) => {
      if (isAway) throw new Error("away");
      const count = Math.min(limit, left[kind]);
      left[kind] -= count;
      return count;
    };
  const pruning = { pruneDeliveries: take("deliveries"), pruneReceipts: take("receipts") };
  const stop = new AbortController();
  const periods = { intervalMs: 10_000, receiptsMs: 1 };
  const parts = { pruning, clock, logger: memoryLogger() };
  const jobs = pruningJobs(periods, { ...parts, problems: new Problems(parts) });
  const running = runTogether(jobs, stop);
  await clock.advance(1_000);
  isAway = false;
  await clock.advance(10_000);
  expect(left).toEqual({ deliveries: 50, receipts: 0 });
  stop.abort();
  await running;
});

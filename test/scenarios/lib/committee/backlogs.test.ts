import { expect, test } from "vitest";
import { Backlogs } from "./backlogs.ts";

/** Offers an id each 100 ms, and measures ten seconds from just after a step of the confirmations. */
async function confirmedShare(confirmedAt: (tick: number) => number): Promise<number> {
  let tick = 0;
  const offered: { dueMs: number }[] = [];
  const backlogs = new Backlogs(
    { nowMs: () => 100 * tick, cluster: { submitters: [] } },
    { offered, isConfirmed: async ({ dueMs }) => dueMs < 100 * confirmedAt(tick) },
    { count: Infinity, refresh: async () => {} },
  );
  for (; tick <= 160; tick++) {
    offered.push({ dueMs: 100 * tick });
    await backlogs.sampleResults();
    if (tick === 60) backlogs.take();
  }
  return backlogs.take().confirmations;
}

const inSteps = (tick: number): number => 30 * Math.floor(tick / 30);

test("confirmations that keep up in steps of three seconds carry the whole load", async () => {
  expect(await confirmedShare((tick) => inSteps(tick) - 50)).toBeCloseTo(1, 2);
});

test("confirmations that fall behind or stall carry less", async () => {
  expect(await confirmedShare((tick) => inSteps(tick) / 2)).toBeCloseTo(0.5, 2);
  expect(await confirmedShare((tick) => inSteps(Math.min(tick, 90)) - 50)).toBeLessThan(0.5);
});

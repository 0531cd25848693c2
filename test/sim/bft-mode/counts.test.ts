import { expect, test } from "vitest";
import { countSteadyLoad } from "./lib/steady-load.ts";

// What a node of ten does in a second of steady load. The counts do not depend on the machine. Each
// limit is about 5 % above its count, so lower it after an improvement.

test.for([
  { delayMs: 0, absent: 0, packets: 50, notes: 3, checks: 78, worstClaimMs: 100 },
  { delayMs: 50, absent: 0, packets: 50, notes: 4.5, checks: 80, worstClaimMs: 700 },
  { delayMs: 0, absent: 1, packets: 50, notes: 8, checks: 104, worstClaimMs: 1_300 },
  { delayMs: 50, absent: 1, packets: 50, notes: 8, checks: 104, worstClaimMs: 1_500 },
])("one block a frame, with $delayMs ms each way and $absent absent", async (limits) => {
  const { delayMs, absent } = limits;
  const counts = await countSteadyLoad({ trustees: 10, idsPerFrame: 4, delayMs, absent });
  expect(counts.blocks).toBeLessThanOrEqual(2.6);
  expect(Math.min(counts.claimed, counts.confirmed)).toBeGreaterThan(0.89 * counts.offered);
  for (const name of ["packets", "notes", "checks", "worstClaimMs"])
    expect.soft(counts[name], name).toBeLessThanOrEqual(limits[name]);
});

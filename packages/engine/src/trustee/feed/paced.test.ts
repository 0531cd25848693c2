import { expect, test } from "vitest";
import { paced } from "./paced.ts";

test("the pause after a page grows with the time to read and use it, up to two seconds", async () => {
  let nowMs = 1_000;
  const pauses = [];
  const clock = { monotonicMs: () => nowMs, sleep: async (ms) => (pauses.push(ms), (nowMs += ms)) };
  for await (const pageMs of paced([10, 5_000, 20], 3, clock, {})) nowMs += pageMs;
  expect(pauses).toEqual([30, 2_000, 60]);
});

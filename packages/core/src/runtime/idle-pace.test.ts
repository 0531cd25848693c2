import { SimClock } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { createIdlePace } from "./idle-pace.ts";

async function idle(idlePollMs = 50_000) {
  const clock = new SimClock();
  const pace = createIdlePace({ pollMs: 1_000, idlePollMs }, clock);
  await clock.advance(29_999);
  expect(pace.isIdle).toBe(false);
  await clock.advance(1);
  return { clock, pace };
}

test("a process whose idlePollMs is its pollMs never idles", async () => {
  const { clock, pace } = await idle(1_000);
  expect([pace.isIdle, pace.isDue("rare", clock.monotonicMs())]).toEqual([false, true]);
});

test.each([
  ["round", 50_000, 50_000],
  ["health", 50_000, 300_000],
  ["rare", 50_000, 1_800_000],
  ["health", 2_000, 12_000],
] as const)("%s with rounds of %i ms is due after %i ms", async (interval, roundMs, dueMs) => {
  const { clock, pace } = await idle(roundMs);
  const passedAtMs = clock.monotonicMs();
  await clock.advance(dueMs - 1);
  expect([pace.isDue(interval, passedAtMs), pace.isDue(interval, null)]).toEqual([false, true]);
  await clock.advance(1);
  expect(pace.isDue(interval, passedAtMs)).toBe(true);
});

test("work wakes the listeners once, and a check that has missed it stays due", async () => {
  const { clock, pace } = await idle();
  const [listener, ended] = [vi.fn(), new AbortController()];
  pace.onWake(listener, ended);
  const passedAtMs = clock.monotonicMs();
  await clock.advance(1);
  expect(pace.isIdle).toBe(true);
  const waiting = new AbortController();
  pace.stayAwakeWhile(() => true, waiting);
  pace.noteWork();
  pace.noteWork();
  waiting.abort();
  await clock.advance(30_000);
  expect([pace.isIdle, pace.isDue("rare", passedAtMs)]).toEqual([true, true]);
  ended.abort();
  pace.noteWork();
  expect(listener).toHaveBeenCalledOnce();
});

test("a part that waits for the chain keeps the process awake until it ends", async () => {
  const { clock, pace } = await idle();
  const ended = new AbortController();
  pace.stayAwakeWhile(() => false, ended);
  expect(pace.isIdle).toBe(true);
  pace.stayAwakeWhile(() => true, ended);
  expect([pace.isIdle, pace.isDue("rare", clock.monotonicMs())]).toEqual([false, true]);
  ended.abort();
  expect(pace.isIdle).toBe(true);
});

import { expect, test } from "vitest";
import { SimClock } from "./clocks.ts";
import { ABORTED, expectAborted, REASON } from "./contracts/laws.ts";

test("timers fire when time is advanced to them: by due time, then by arming, each at its own time", async () => {
  const clock = new SimClock({ startMs: 1_000 });
  const log: string[] = [];
  const arm = (ms: number, name: string) =>
    clock.schedule(ms, () => log.push(`${name}@${clock.nowMs()}`));
  const [, cancel] = [arm(20, "late"), arm(10, "cancelled"), arm(10, "first"), arm(10, "second")];
  cancel();
  cancel();
  await clock.advance(9);
  expect([clock.nowMs(), clock.monotonicMs(), log]).toEqual([1_009, 9, []]);
  await clock.advance(1);
  expect(log).toEqual(["first@1010", "second@1010"]);
  await clock.advance(90);
  expect([clock.nowMs(), log.slice(2)]).toEqual([1_100, ["late@1020"]]);
  clock.jump(-600);
  expect([clock.nowMs(), clock.monotonicMs()]).toEqual([500, 100]);
});

test("timers that a woken task arms fire inside the same advance", async () => {
  const clock = new SimClock({ startMs: 0 });
  const sleep = () => clock.sleep(10).then(() => clock.nowMs());
  const woken = (async () => [await sleep(), await sleep(), await sleep()])();
  await clock.advance(30);
  expect([await woken, clock.untilNextMs]).toEqual([[10, 20, 30], null]);
});

test("a sleep rejects with the signal's reason, before or during it, and disarms its timer", async () => {
  const [clock, stop] = [new SimClock(), new AbortController()];
  const sleeping = clock.sleep(5, { signal: stop.signal });
  expect(clock.untilNextMs).toBe(5);
  stop.abort(REASON);
  await expectAborted(sleeping, clock.sleep(5, ABORTED));
  expect(clock.untilNextMs).toBeNull();
});

test("an advance passes on what a callback throws, and two at once are refused", async () => {
  const clock = new SimClock();
  clock.schedule(1, () => expect.fail("from the callback"));
  const first = clock.advance(5);
  await expect(clock.advance(5)).rejects.toThrow("one advance at a time");
  await expect(first).rejects.toThrow("from the callback");
  await clock.advance(5);
  expect(clock.monotonicMs()).toBe(6);
});

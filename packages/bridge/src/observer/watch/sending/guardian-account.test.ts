import { SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { WATCH_LIMITS } from "../../limits.ts";
import { GuardianAccount, guardianAccountOf } from "./guardian-account.ts";

test("approvals wait while any guard's pause runs, or has recently stayed unmined", async () => {
  const clock = new SimClock();
  const account = new GuardianAccount(clock);
  const isFree = () => account.approvalSignal()?.aborted === false;
  const before = account.approvalSignal();
  account.beginPause();
  account.beginPause();
  account.endPause("a", { isMined: true });
  expect([before.aborted, isFree()]).toEqual([true, false]);
  account.endPause("b", { isMined: false });
  await clock.advance(WATCH_LIMITS.pauseRetryMsMax - 1);
  expect(isFree()).toBe(false);
  await clock.advance(1);
  expect(isFree()).toBe(true);
  for (const isMined of [false, true]) {
    account.beginPause();
    account.endPause("a", { isMined });
    expect(isFree()).toBe(isMined);
  }
});

test("routes share an account only with the same key on the same chain", () => {
  const clock = new SimClock();
  const account = guardianAccountOf(1, "0x01", clock);
  const others = [guardianAccountOf(2, "0x01", clock), guardianAccountOf(1, "0x02", clock)];
  expect([...others, guardianAccountOf(1, "0x01", clock)].indexOf(account)).toBe(2);
});

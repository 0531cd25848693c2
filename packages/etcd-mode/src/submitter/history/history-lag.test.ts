import { expect, test } from "vitest";
import { HistoryLag } from "./history-lag.ts";

test("the lag is the age of the oldest revision that history lacks", () => {
  const lag = new HistoryLag();
  expect(lag.measure(10n, 10n, 0)).toBe(0);
  expect(lag.measure(20n, 11n, 1_000)).toBe(0);
  expect(lag.measure(30n, 15n, 2_000)).toBe(1_000);
  expect(lag.measure(40n, 20n, 9_000)).toBe(7_000);
  expect(lag.measure(40n, 40n, 10_000)).toBe(0);
});

test("a process that copies no history has no lag", () => {
  const lag = new HistoryLag();
  lag.measure(20n, 10n, 0);
  expect(lag.measure(30n, null, 90_000)).toBe(0);
});

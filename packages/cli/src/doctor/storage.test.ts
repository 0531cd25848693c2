import { createMetrics, watchStorageGrowth } from "@quorate/platform/telemetry";
import { expect, test } from "vitest";
import { checkStorage } from "./storage.ts";

const GIB = 2 ** 30;
const DAY_MS = 86_400_000;

/** What doctor says of a process that has watched a store for so many days. */
async function saidAfter(
  days: number,
  usedGiBOn: (day: number) => number,
  capacityGiB: number | null,
) {
  const metrics = createMetrics();
  const ended = Promise.withResolvers();
  let nowMs = 0;
  const sleep = async (ms) => {
    nowMs += ms;
    if (nowMs > days * DAY_MS) await new Promise(() => ended.resolve());
  };
  const postgres = async () => ({
    usedBytes: GIB * usedGiBOn(nowMs / DAY_MS),
    capacityBytes: capacityGiB && GIB * capacityGiB,
  });
  const clock = { sleep, monotonicMs: () => nowMs };
  watchStorageGrowth({ postgres }, { clock, metrics, signal: new AbortController().signal });
  await ended.promise;
  const checks = checkStorage({ ...(await metrics.vitals()), uptimeSeconds: days * 86_400 });
  return checks.map(({ level, detail }) => `${level} ${detail}`).join();
}

const steady = (day) => 2 * day;
const collectedHourly = (day) => steady(day) + (Math.round(1_440 * day) % 60) / 60;
const awayForAWhile = (day) => (day > 1 && day < 1.5 ? expect.fail("away") : steady(day));

test.each([
  [/^ok 96.0 GiB free, grows by 2.0 GiB a day: 48 days until full$/, 2, steady, 100],
  [/^ok .* 48 days until full$/, 2, collectedHourly, 100],
  [/^ok .* 48 days until full$/, 2, awayForAWhile, 100],
  [/^warn .* 3.0 days until full$/, 2, steady, 10],
  [/^ok .* 4.5 days until full, estimated from less than a day/, 0.5, steady, 10],
  [/^warn it is full/, 0.5, () => 11, 10],
  [/^ok .* known after a minute/, 0, steady, 10],
  [/^ok grows by 2.0 GiB .* postgres.capacityBytes/, 0.5, steady, null],
  [/^ok .* does not grow/, 7.2, (day) => (day < 0.1 ? 1 : 5), 10],
])("doctor says %s after %d days", async (said, ...watched) => {
  expect(await saidAfter(...watched)).toMatch(said);
});

import { SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { DeferredReports } from "./deferred-reports.ts";

test.for([
  [4, 8],
  [8, 8],
  [34, 34],
])("a report that needs %i blocks waits %i s for one id a second", async ([witnesses, seconds]) => {
  const clock = new SimClock();
  const reports = new DeferredReports(clock, { witnesses });
  const sinceMs = clock.monotonicMs();
  do {
    reports.onVotesOrdered();
    await clock.advance(1_000);
  } while (reports.dueMs(sinceMs) > clock.monotonicMs());
  expect(clock.monotonicMs() - sinceMs).toBe(1_000 * seconds);
});

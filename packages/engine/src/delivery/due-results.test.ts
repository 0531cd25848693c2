import { SimClock } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { ADDRESS, CLUSTER, queuedRow } from "../testing/fixtures.ts";
import { DueResults } from "./due-results.ts";

test("the contract is read while the nonce is refreshed, but nothing is queued before that", async () => {
  const clock = new SimClock();
  const due = [{ ...queuedRow("a"), position: 0, openBefore: 0 }];
  const outcomes = {
    dueResults: () => [...due],
    isSteppingIn: () => false,
    postpone: () => {},
    markHandled: () => due.pop(),
  };
  const recordsOf = vi.fn(async () => [null]);
  const enqueue = vi.fn(async () => []);
  const onQueued = vi.fn();
  const parts = { clock, outcomes, onQueued, chain: { recordsOf }, submissions: { enqueue } };
  const results = new DueResults(
    { chainId: 1, address: ADDRESS },
    { ...parts, clusterId: CLUSTER.set.clusterId },
  );
  const refresh = Promise.withResolvers<void>();
  const readAtMs = clock.monotonicMs();
  const queueing = results.queue(new AbortController(), refresh.promise);
  await clock.advance(1_000);
  expect([recordsOf.mock.calls.length, enqueue.mock.calls.length]).toEqual([1, 0]);
  refresh.resolve();
  await queueing;
  expect(onQueued.mock.calls).toEqual([[["a"], readAtMs]]);
});

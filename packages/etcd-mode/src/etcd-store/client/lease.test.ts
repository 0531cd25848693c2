import { EventEmitter } from "node:events";
import { SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { keepLease } from "./lease.ts";

/** Members that answer a renewal after so many ms. After a timeout the next one is asked. */
function membersOf(clock, delaysMs) {
  let current = 0;
  const once = async (_operation, attempt, { timeoutMs }) => {
    const delayMs = delaysMs[current];
    await clock.sleep(Math.min(delayMs, timeoutMs));
    if (delayMs > timeoutMs) {
      current = (current + 1) % delaysMs.length;
      throw new Error("no answer in time");
    }
    const stream = Object.assign(new EventEmitter(), {
      write: () => {},
      end: () => stream.emit("data", { TTL: "12" }),
    });
    return await attempt({ leaseClient: { leaseKeepAlive: async () => stream } });
  };
  return { urls: delaysMs.map((_, i) => `member-${i}`), once };
}

test.for([
  ["the only member answers late", [5_000], "kept"],
  ["one of two members is silent", [Infinity, 10], "kept"],
  ["the only member is silent", [Infinity], "lost"],
])("when %s", async ([, delaysMs, expected]) => {
  const clock = new SimClock();
  const lease = { id: "1", ttlSeconds: 12, aliveUntilMs: 12_000 };
  const { signal } = new AbortController();
  let state = "kept";
  void keepLease(membersOf(clock, delaysMs), clock, lease, signal).then(() => (state = "lost"));
  await clock.advance(60_000);
  expect(state).toBe(expected);
});

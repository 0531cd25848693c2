import { SimClock } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { quietly } from "../../testing/fixtures.ts";
import { EarlierIds } from "./earlier-ids.ts";

test.each([
  ["etcd before its upgrade", false, 10],
  ["the node's own tally", true, 1],
])("the sweep hurries only where the index may lack ids: %s", async (_, isOwnTally, pages) => {
  const clock = new SimClock();
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  let read = 0;
  const store = {
    listOpen: async () => ({ transactions: [], orphans: [], next: null }),
    listStored: async () => {
      await clock.sleep(50);
      return { transactions: [], orphans: [], next: String(++read) };
    },
    readVotesOf: async () => [],
  };
  const earlier = new EarlierIds("node-001", {
    store,
    clock,
    isOwnTally,
    ...quietly(),
    config: () => ({}),
    onListed: () => {},
    muted: { inherit: () => {} },
  });
  void earlier.sweep(0n, () => {}, { signal: stopping.signal });
  await clock.advance(990);
  expect(read).toBe(pages);
});

test("a signal ends the wait for the open ids", async () => {
  const stopping = new AbortController();
  const waiting = new EarlierIds("node-001", { clock: new SimClock() }).awaitOpenIds(stopping);
  stopping.abort(new Error("SIGTERM"));
  await expect(waiting).rejects.toThrow("SIGTERM");
});

import { SimClock } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { PAGE_AT_START } from "../../shared/tally/open-index.ts";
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

test("a start waits for the votes of ids with a deadline, and of one page of lone ids", async () => {
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  const listed = Array.from({ length: 350 }, (_, at) => ({
    txId: `id-${at}`,
    status: "COLLECTING",
    record: { deadlineAtMs: at === 349 ? 1 : null },
  }));
  const read = new Set();
  const earlier = new EarlierIds("node-001", {
    ...quietly(),
    clock: new SimClock(),
    store: {
      listOpen: async ({ after, limit }) => {
        const end = Number(after) + limit;
        const transactions = listed.slice(Number(after), end);
        return { transactions, orphans: [], next: end < listed.length ? String(end) : null };
      },
      read: async (txId) => txId,
    },
    view: {
      noteExisting: () => {},
      snapshot: (txId) => (read.has(txId) ? {} : null),
      adopt: (txId) => read.add(txId),
    },
    journal: { wholeSinceMs: () => 0, get: () => ({}) },
    muted: { inherit: () => {} },
  });
  await earlier.load(stopping);
  expect(read.size).toBe(PAGE_AT_START + 1);
  expect(read).toContain("id-349");

  const found = [];
  void earlier.sweep(0n, (txIds) => found.push(...txIds), stopping);
  expect(earlier.hasUnreadLoneIds).toBe(true);
  await expect.poll(() => earlier.hasUnreadLoneIds).toBe(false);
  expect(read.size).toBe(350);
  expect(found).toContain("id-348");
});

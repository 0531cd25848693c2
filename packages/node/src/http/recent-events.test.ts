import { expect, test } from "vitest";
import { recentEvents } from "./recent-events.ts";

const NOW_MS = 4_000_000;

function eventsOf(aborted, deletedProofs = null) {
  const aborts = Object.entries(aborted).map(([txId, one]) => ({ txId, ...one }));
  const list = () => ({ aborts: aborts.toReversed(), isFull: false });
  return recentEvents({ aborts: { list }, deletedProofs }, NOW_MS);
}

const abort = (reason, secondsAgo) => ({ reason, atMs: NOW_MS - 1_000 * secondsAgo });

test("an id that has timed out or was aborted is a warning that names it, for five minutes", () => {
  const aborted = {
    old: abort("SILENT_FAILURE", 301),
    split: abort("SPLIT_VOTE", 1),
    "tx-9": abort("SILENT_FAILURE", 299),
  };
  const cause = "too few trustees voted in time: on tx-9";
  expect(eventsOf(aborted)).toMatchObject([
    { alert: "TransactionTimedOut", severity: "warning", cause },
    {
      alert: "TransactionAborted",
      severity: "warning",
      cause: "ids were aborted: split (the votes are split, and no single value can win)",
    },
  ]);
});

test("of many timeouts the newest are named", () => {
  const ids = ["a", "b", "c", "d", "e"];
  const aborted = Object.fromEntries(ids.map((id) => [id, abort("SILENT_FAILURE", 1)]));
  expect(eventsOf(aborted)[0].cause).toMatch(/on c, d, e and 2 more$/);
});

test("deleted proofs are shown for ten minutes", () => {
  const deleted = (secondsAgo) => ({
    key: "proofs/a",
    votes: 3,
    atMs: NOW_MS - 1_000 * secondsAgo,
  });
  expect(eventsOf({}, deleted(599))).toMatchObject([{ alert: "StoreTampered" }]);
  expect(eventsOf({}, deleted(601))).toEqual([]);
});

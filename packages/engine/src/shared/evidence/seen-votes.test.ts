import { emptySnapshot, LIMITS, Tally } from "@quorate/core";
import { SimClock, testCluster, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { CLUSTER, names, tx } from "../../testing/fixtures.ts";
import { SeenVotes } from "./seen-votes.ts";

test("the votes on an id under review outlast the traffic of other ids", () => {
  const one = vote(CLUSTER, 0, "reviewed", 7);
  const seen = new SeenVotes({
    view: { status: () => "COLLECTING", votes: () => Tally.EMPTY.with(one) },
    clock: new SimClock(),
    verify: CLUSTER.verify,
    config: () => ({ sets: new Map() }),
  });
  const kept = (id: string): number => seen.complete(emptySnapshot(tx(id))).votes.size;
  const others = names(LIMITS.viewTransactionsMax).map(tx);
  seen.onView([tx("reviewed"), tx("quiet"), ...others.splice(0, 1_000)]);
  expect(kept("reviewed")).toBe(1);
  seen.onView(others);
  expect([kept("reviewed"), kept("quiet")]).toEqual([1, 0]);
});

test("the oldest ids are forgotten once all ids together have too many votes", () => {
  const hundred = testCluster({ trustees: 100, threshold: 67 });
  const votes = Tally.EMPTY.withAll(hundred.nodes.map((_, node) => vote(hundred, node, "a", 7)));
  const seen = new SeenVotes({
    view: { status: () => "COLLECTING", votes: () => votes },
    clock: new SimClock(),
    verify: hundred.verify,
    config: () => ({ sets: new Map() }),
  });
  const txIds = names(LIMITS.viewVotesMax / votes.size).map(tx);
  const kept = () => txIds.filter((txId) => seen.complete(emptySnapshot(txId)).votes.size > 0);
  seen.onView(txIds);
  seen.onView(txIds);
  expect(kept()).toEqual(txIds);
  seen.onView([tx("one-more")]);
  // A hundredth of the 2,501 ids go.
  expect(kept()).toEqual(txIds.slice(26));
});

test("a dissent is remembered though a writer has put as many other votes in its place", () => {
  const [dissent, other] = [vote(CLUSTER, 0, "a", 8), vote(CLUSTER, 1, "a", 7)];
  let votes = Tally.EMPTY.with(dissent);
  const seen = new SeenVotes({
    view: { status: () => "COLLECTING", votes: () => votes },
    clock: new SimClock(),
    verify: CLUSTER.verify,
    config: () => ({ sets: new Map() }),
  });
  seen.onView([tx("a")]);
  votes = Tally.EMPTY.with(other);
  seen.onView([tx("a")]);
  expect([...seen.complete(emptySnapshot(tx("a"))).votes.values()]).toEqual([dissent, other]);
});

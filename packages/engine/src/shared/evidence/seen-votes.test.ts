import { emptySnapshot, LIMITS } from "@quorate/core";
import { SimClock, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { CLUSTER, names, tx } from "../../testing/fixtures.ts";
import { SeenVotes } from "./seen-votes.ts";

test("the votes on an id under review outlast the traffic of other ids", () => {
  const one = vote(CLUSTER, 0, "reviewed", 7);
  const seen = new SeenVotes({
    view: { status: () => "COLLECTING", votes: () => new Map([[one.vote.nodeId, one]]) },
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

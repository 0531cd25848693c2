import { LIMITS } from "@quorate/core";
import { onlySet, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { World } from "../../testing/node-world.ts";
import { LoneTransactions } from "./lone-transactions.ts";

test("one trustee's ids open at a pace, all in the end, and at once with a second vote", async () => {
  const world = await World.open({ running: 1 });
  const { cluster, clock } = world;
  const { view, pipeline } = world.node;
  const sets = () => onlySet(cluster.set);
  const lone = new LoneTransactions({ view, pipeline, sets, verify: cluster.verify, clock });
  const hear = (by: number, txId: string) => {
    const one = vote(cluster, by, txId, 7);
    expect(lone.take(one) && lone.offer(one)).toBe(true);
  };
  const { burst } = LIMITS.authorLoneOpenings;
  for (let i = 0; i < 6 * burst; i++) hear(1, `made-up-${i % (3 * burst)}`);
  hear(1, "real");
  hear(2, "real");
  await clock.advance(100);
  expect(world.changes("vote")).toHaveLength(burst + 2);
  expect((await world.snapshot("real")).votes.size).toBe(2);
  await clock.advance(3_000);
  expect(world.changes("vote")).toHaveLength(3 * burst + 2);
});

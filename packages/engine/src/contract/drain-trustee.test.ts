import { nodeAt, type TestCluster, vote } from "@quorate/testkit";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { drainTrustee } from "./drain-trustee.ts";
import { nextOf, peek, tx, World } from "../testing/node-world.ts";

let world: World;

beforeEach(async () => {
  world = await World.open({ trustees: 4, threshold: 3, running: 1 });
});
afterEach(async () => {
  await world.close();
});

/** The next charter, which lacks the trustee at an index. */
function without(index: number): TestCluster {
  const { set } = world.cluster;
  return nextOf(world.cluster, { trustees: set.trustees.filter((_, i) => i !== index) });
}

describe("a leaving trustee", () => {
  const cast = (index: number, txId: string, value = 7): void =>
    void world.nodes[0]?.pipeline.offer(
      vote(world.cluster, index, txId, value, world.clock.nowMs()),
    );

  /** Removes the trustee at an index and drains it. */
  async function leave(index: number) {
    await world.advance(without(index));
    const { store, clock, sets } = world;
    const open: number[] = [];
    const stop = new AbortController();
    const draining = drainTrustee(
      nodeAt(world.cluster, index),
      { store, clock, sets, onProgress: (n) => void open.push(n) },
      { signal: stop.signal },
    );
    const done = peek(draining.then(() => true));
    await world.clock.advance(1);
    return { open, done, stop };
  }

  test("may stop at once when nothing is open", async () => {
    const { open, done } = await leave(3);
    expect([open, done.value()]).toEqual([[0], true]);
  });

  test("is needed while a transaction of its epoch collects votes, and no longer", async () => {
    cast(0, "tx");
    cast(1, "tx");
    await world.clock.advance(50);
    const { open, done } = await leave(3);
    await world.clock.advance(2_000);
    expect([open, done.value()]).toEqual([[1], null]);
    // Its vote counts: it is the third of three.
    cast(3, "tx");
    await world.clock.advance(1_000);
    expect((await world.snapshot("tx")).status).toBe("THRESHOLD_REACHED");
    expect([open, done.value()]).toEqual([[1, 0], true]);
  });

  test("is waited for when others have decided and its own vote may still come", async () => {
    for (const index of [0, 1, 2]) cast(index, "tx");
    await world.clock.advance(50);
    expect((await world.snapshot("tx")).status).toBe("THRESHOLD_REACHED");
    const { done } = await leave(3);
    await world.clock.advance(5_000);
    expect(done.value()).toBeNull();
    cast(3, "tx");
    await world.clock.advance(1_000);
    expect(done.value()).toBe(true);
  });

  test("is not waited for beyond the deadline, nor longer for a lone id", async () => {
    cast(0, "lone");
    for (const index of [0, 1, 2]) cast(index, "tx");
    await world.clock.advance(50);
    const { done } = await leave(3);
    await world.clock.advance(world.cluster.set.rules.deadlineMs + 1_000);
    expect(done.value()).toBe(true);
  });

  test("has nothing to do with the transactions that open after it has left", async () => {
    const later = without(3);
    await world.advance(later);
    world.nodes[0]?.pipeline.offer(vote(later, 0, "later", 7, world.clock.nowMs()));
    await world.clock.advance(50);
    expect((await world.store.read(tx("later"))).snapshot.record?.epoch).toBe(2);
    const done = peek(drainTrustee(nodeAt(world.cluster, 3), world).then(() => true));
    await world.clock.advance(1);
    expect(done.value()).toBe(true);
  });
});

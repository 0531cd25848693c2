import { emptySnapshot, LIMITS } from "@quorate/core";
import { createMemoryRetentionStore, vote } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { dropLone } from "./drop-lone.ts";
import { nextOf, tx, World } from "./test-world.ts";

async function open() {
  const world = await World.open({ running: 1 });
  onTestFinished(() => world.close());
  const { store, clock, cluster } = world;
  const retention = createMemoryRetentionStore({ clock });
  const cast = async (id: string, voters: readonly number[], under = cluster): Promise<void> => {
    for (const i of voters) world.nodes[0]?.pipeline.offer(vote(under, i, id, 7));
    await clock.advance(100);
    retention.open(tx(id), under.set.epoch, clock.nowMs());
  };
  const drop = (closedAt: bigint | null, position = world.shared.revision): Promise<number> => {
    const charters = { readConfig: () => store.readConfig(), closedAt: () => closedAt };
    const audit = { position: async () => position };
    return dropLone({ store, charters, retention, audit, verify: cluster.verify }, {});
  };
  await cast("lone", [0]);
  await cast("timed", [0, 1]);
  return { world, cast, drop };
}

test("a lone id leaves etcd after a day, once history has it, and takes the same vote again", async () => {
  const { world, cast, drop } = await open();
  expect(await drop(null)).toBe(0);
  world.clock.jump(LIMITS.loneTransactionMs + 1);
  expect([await drop(null, 1n), await drop(null)]).toEqual([0, 1]);
  await world.clock.advance(10);
  expect(await world.snapshot("lone")).toEqual(emptySnapshot(tx("lone")));
  await cast("lone", [0, 1, 2, 3]);
  expect((await world.snapshot("lone")).status).toBe("THRESHOLD_REACHED");
});

test("it leaves as soon as its charter counts no more, and opens under the next", async () => {
  const { world, cast, drop } = await open();
  const next = nextOf(world.cluster);
  await world.advance(next);
  expect([await drop(null), await drop(9n)]).toEqual([0, 1]);
  await world.clock.advance(10);
  await cast("lone", [0, 1, 2, 3], next);
  expect((await world.snapshot("lone")).record).toMatchObject({ epoch: 2, value: 7n });
});

import { DEFAULT_RETENTION, emptySnapshot, LIMITS } from "@quorate/core";
import { MemoryRetentionStore, memoryLogger, memoryMetrics, vote } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { dropLone } from "./drop-lone.ts";
import { GarbageCollector } from "./garbage-collector.ts";
import { nextOf, tx, World } from "../testing/node-world.ts";

async function open() {
  const world = await World.open({ running: 1 });
  onTestFinished(() => world.close());
  const { store, clock, cluster } = world;
  const retention = new MemoryRetentionStore(clock);
  const cast = async (id: string, voters: readonly number[], under = cluster): Promise<void> => {
    for (const i of voters) world.nodes[0]?.pipeline.offer(vote(under, i, id, 7));
    await clock.advance(100);
    retention.open(tx(id), under.set.epoch, clock.nowMs());
  };
  const given = (closedAt: bigint | null, position = world.shared.revision) => {
    const charters = { readConfig: () => store.readConfig(), closedAt: () => closedAt };
    const audit = {
      position: async () => position,
      lineage: async () => ({ id: null, restarts: 0 }),
    };
    return { store, election: store, charters, retention, audit, clock, verify: cluster.verify };
  };
  const drop = (...at: Parameters<typeof given>) => dropLone(given(...at), {});
  await cast("lone", [0]);
  await cast("timed", [0, 1]);
  return { world, cast, drop, given };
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

test("the collector drops it as soon as its charter counts no more, and it opens under the next", async () => {
  const { world, cast, drop, given } = await open();
  const next = nextOf(world.cluster);
  await world.advance(next);
  expect(await drop(null)).toBe(0);
  const stop = new AbortController();
  void new GarbageCollector(
    { retention: DEFAULT_RETENTION, candidate: "one", leaseTtlSeconds: 10, watchIntervalMs: 500 },
    { ...given(9n), logger: memoryLogger(), metrics: memoryMetrics(), random: { next: () => 0 } },
  ).run(stop);
  await world.clock.advance(1_000);
  stop.abort();
  await cast("lone", [0, 1, 2, 3], next);
  expect((await world.snapshot("lone")).record).toMatchObject({ epoch: 2, value: 7n });
});

import { DEFAULT_RETENTION, emptySnapshot, LIMITS } from "@quorate/core";
import { memoryLogger, memoryMetrics, MemoryRetentionStore } from "@quorate/testkit";
import { beforeEach, expect, test, vi } from "vitest";
import { CLUSTER, names, testScope, tx } from "../../../../engine/src/testing/fixtures.ts";
import { World } from "../../../../engine/src/testing/node-world.ts";
import { dropLone } from "./drop-lone.ts";
import { GarbageCollector } from "./garbage-collector.ts";

let world: World;
let retention: MemoryRetentionStore;

beforeEach(async () => {
  world = await World.open({ running: 1 });
  retention = new MemoryRetentionStore(world.clock);
  await world.votes("lone", "7");
  await world.votes("timed", "77", 100);
  for (const id of ["lone", "timed"])
    retention.open(tx(id), CLUSTER.set.epoch, world.clock.nowMs());
});

function given(closedAt: bigint | null, position = world.shared.revision) {
  const { store, clock } = world;
  const charters = { readConfig: () => store.readConfig(), closedAt: () => closedAt };
  const lineage = async () => ({ id: null, restarts: 0 });
  const continuity = async () => ({ bookmark: null, rollback: null });
  const audit = { position: async () => position, lineage, continuity };
  return { store, election: store, charters, retention, audit, clock, verify: CLUSTER.verify };
}

test("a lone id leaves etcd after a day, once history has it, and takes the same vote again", async () => {
  expect(await dropLone(given(null), {})).toBe(0);
  world.clock.jump(LIMITS.loneTransactionMs + 1);
  expect([await dropLone(given(null, 1n), {}), await dropLone(given(null), {})]).toEqual([0, 1]);
  await world.pass(10);
  expect(await world.snapshot("lone")).toEqual(emptySnapshot(tx("lone")));
  await world.votes("lone", "7777", 100);
  expect(await world.status("lone")).toBe("THRESHOLD_REACHED");
});

test("the collector drops it as soon as its charter counts no more, and it opens under the next", async () => {
  const next = await world.advance();
  expect(await dropLone(given(null), {})).toBe(0);
  const scope = testScope();
  void new GarbageCollector(
    { retention: DEFAULT_RETENTION, candidate: "one", leaseTtlSeconds: 10, watchIntervalMs: 500 },
    { ...given(9n), logger: memoryLogger(), metrics: memoryMetrics(), random: { next: () => 0 } },
  ).run(scope);
  await world.pass(1_000);
  scope.abort();
  await world.votes("lone", "7777", 100, next);
  expect((await world.snapshot("lone")).record).toMatchObject({ epoch: 2, value: 7n });
});

test("ids that etcd has lost are noted as gone, on every page, but one that changes meanwhile is not", async () => {
  const lost = names(301, "a");
  for (const id of lost) retention.open(tx(id), CLUSTER.set.epoch, world.clock.nowMs());
  world.clock.jump(LIMITS.loneTransactionMs + 1);
  vi.spyOn(world.store, "drop").mockResolvedValue(false);
  const noteDropped = vi.spyOn(retention, "noteDropped");
  expect(await dropLone(given(null), {})).toBe(0);
  expect(noteDropped.mock.calls.flatMap(([txIds]) => txIds).toSorted()).toEqual(lost.toSorted());
});

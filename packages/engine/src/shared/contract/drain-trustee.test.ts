import { nodeAt, vote } from "@quorate/testkit";
import { beforeEach, expect, test } from "vitest";
import { nextOf, peek } from "../../testing/fixtures.ts";
import { World } from "../../testing/node-world.ts";
import { drainTrustee } from "./drain-trustee.ts";

let world: World;

beforeEach(async () => {
  world = await World.open({ trustees: 4, threshold: 3, running: 1 });
});

async function cast(txId: string, voters: number[], ms = 50, under = world.cluster) {
  for (const i of voters) world.node.pipeline.offer(vote(under, i, txId, 7, world.clock.nowMs()));
  await world.pass(ms);
}

const remove = () =>
  world.advance(nextOf(world.cluster, { trustees: world.cluster.set.trustees.slice(0, 3) }));

/** Drains the last trustee for so long. @returns the open ids that it reported, and whether it is done */
async function drain(ms: number, awaitsDelivery = false) {
  const { clock, sets, store } = world;
  const open: number[] = [];
  const parts = {
    store,
    clock,
    sets,
    awaitsDelivery,
    onProgress: (n: number) => void open.push(n),
  };
  const done = peek(drainTrustee(nodeAt(world.cluster, 3), parts).then(() => true));
  await world.pass(ms);
  return () => [open, done.value()];
}

test("a leaving trustee may stop at once when nothing of its epoch is open", async () => {
  await cast("later", [0], 50, await remove());
  expect((await world.snapshot("later")).record?.epoch).toBe(2);
  expect((await drain(1))()).toEqual([[0], true]);
});

test.for([
  ["a transaction of its epoch collects votes", [0, 1], "COLLECTING"],
  ["others have decided and its own vote may still come", [0, 1, 2], "THRESHOLD_REACHED"],
] as const)("it is needed while %s, and no longer", async ([, voters, status]) => {
  await cast("tx", [...voters]);
  await remove();
  const state = await drain(5_000);
  expect([await world.status("tx"), ...state()]).toEqual([status, [1], null]);
  await cast("tx", [3], 1_000);
  expect([await world.status("tx"), ...state()]).toEqual(["THRESHOLD_REACHED", [1, 0], true]);
});

test("it is not waited for beyond the deadline, nor longer for a lone id", async () => {
  await cast("lone", [0], 0);
  await cast("tx", [0, 1, 2]);
  await remove();
  expect((await drain(world.cluster.set.rules.deadlineMs + 1_000))()[1]).toBe(true);
});

test("where the trustees deliver, it is needed until its results are confirmed", async () => {
  await cast("tx", [0, 1, 2, 3]);
  await remove();
  expect((await drain(1_000))()).toEqual([[0], true]);
  expect((await drain(1_000, true))()).toEqual([[1], null]);
});

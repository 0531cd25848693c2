import type { ChangeSet } from "@quorate/core/ports";
import { nodeAt, vote } from "@quorate/testkit";
import { beforeEach, expect, test } from "vitest";
import { pagesOf } from "../../shared/tally/open-index.ts";
import { TallyView } from "../../shared/tally/tally-view.ts";
import { CLUSTER } from "../../testing/fixtures.ts";
import { World } from "../../testing/node-world.ts";
import { Absences } from "./absences.ts";

const DEADLINE_MS = 10_000;
let world: World;
let live: Absences;

beforeEach(async () => {
  world = await World.open({ running: 1, rules: { deadlineMs: DEADLINE_MS } });
  live = await started();
});

async function started(): Promise<Absences> {
  const { store, clock, cluster, sets } = world;
  const view = new TallyView();
  const absences = new Absences({ store, view, clock, verify: cluster.verify, sets: () => sets });
  for await (const page of pagesOf(store, "listStored", {}))
    for (const stored of page) absences.noteStored(stored);
  await absences.restore({});
  const onChanges = (set: ChangeSet): void => {
    view.apply(set);
    absences.onChanges(set);
  };
  world.watch(onChanges, world.shared.revision);
  return absences;
}

async function cast(txId: string, voters: number[], atMs = world.clock.nowMs()): Promise<void> {
  for (const i of voters) world.node.pipeline.offer(vote(world.cluster, i, txId, 7, atMs));
  await world.pass(1_000);
}

/** Writes that the fifth trustee missed the deadline. @returns when the transaction was opened */
async function recordSilence(txId: string, afterMs = DEADLINE_MS): Promise<number> {
  await world.pass(afterMs);
  const { record } = await world.snapshot(txId);
  await world.write(txId, { record: { ...record!, absent: [nodeAt(CLUSTER, 4).nodeId] } });
  await world.pass(10);
  return record!.openedAtMs;
}

/** A node that ran all the time and one that starts now must agree. */
async function expectSince(ms: number | null): Promise<void> {
  const { nodeId } = nodeAt(world.cluster, 4);
  expect([live.sinceMs(nodeId), (await started()).sinceMs(nodeId)]).toEqual([ms, ms]);
}

test("a trustee is absent from the first transaction that it missed until its next vote", async () => {
  await cast("first", [0, 1]);
  const sinceMs = await recordSilence("first");
  for (let i = 0; i < 20; i++) {
    await cast(`later-${i}`, [0, 1]);
    await recordSilence(`later-${i}`);
  }
  await expectSince(sinceMs);
  expect(live.missedBy(nodeAt(world.cluster, 4).nodeId)).toBe("first");
  await cast("back", [4]);
  await expectSince(null);
});

test("only the latest absence counts, in whichever order the ids are listed", async () => {
  await cast("d", [0, 1]);
  await recordSilence("d");
  await cast("c", [0, 1, 2, 3, 4]);
  await cast("b", [0, 1]);
  const sinceMs = await recordSilence("b");
  await cast("a", [0, 1]);
  await recordSilence("a");
  await expectSince(sinceMs);
});

test("the deadline of an older transaction says nothing of a trustee that has voted since", async () => {
  await cast("older", [0, 1]);
  await cast("newer", [4]);
  await recordSilence("older");
  await expectSince(null);
});

test("a forged record counts neither beside one vote, nor beside old votes, nor early", async () => {
  await cast("work", [4]);
  await cast("lone", [0]);
  await recordSilence("lone");
  await cast("replayed", [1, 2], world.clock.nowMs() - 60_000);
  await cast("replayed", [0]);
  await recordSilence("replayed");
  await cast("early", [0, 1]);
  await recordSilence("early", 0);
  await expectSince(null);
});

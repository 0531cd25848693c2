import type { ChangeSet } from "@quorate/ports";
import { statusWrites } from "@quorate/core";
import { nodeAt, vote } from "@quorate/testkit";
import { afterEach, beforeEach, expect, test } from "vitest";
import { Absences } from "./absences.ts";
import { viewOpenTransactions } from "../tally/current-snapshot.ts";
import { TallyView } from "../tally/tally-view.ts";
import { tx, World } from "../testing/node-world.ts";

const DEADLINE_MS = 10_000;
let world: World;
let live: Absences;

beforeEach(async () => {
  world = await World.open({ running: 1, rules: { deadlineMs: DEADLINE_MS } });
  live = await started();
});
afterEach(() => world.close());

async function started(): Promise<Absences> {
  const { store, clock, cluster, sets } = world;
  const view = new TallyView();
  const absences = new Absences({ store, view, clock, verify: cluster.verify, sets: () => sets });
  await viewOpenTransactions(view, store, {}, async (page) => {
    for (const stored of page) absences.noteStored(stored);
  });
  await absences.restore({});
  const onChanges = (set: ChangeSet): void => {
    view.apply(set);
    absences.onChanges(set);
  };
  void store.watch(await store.revision(), onChanges, world);
  return absences;
}

async function cast(txId: string, voters: number[], atMs = world.clock.nowMs()): Promise<void> {
  for (const i of voters) world.nodes[0]?.pipeline.offer(vote(world.cluster, i, txId, 7, atMs));
  await world.clock.advance(1_000);
}

/** Writes that the fifth trustee missed the deadline. @returns when the transaction was opened */
async function recordSilence(txId: string, afterMs = DEADLINE_MS): Promise<number> {
  await world.clock.advance(afterMs);
  const { snapshot, version } = await world.store.read(tx(txId));
  if (snapshot.record === null) throw new Error(`${txId} is not open`);
  const record = { ...snapshot.record, absent: [nodeAt(world.cluster, 4).nodeId] };
  const writes = statusWrites(tx(txId), "COLLECTING", { record, decision: null });
  await world.store.commit([{ version, writes }], (await world.config()).epochVersion);
  await world.clock.advance(10);
  return record.openedAtMs;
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
  await cast("back", [4]);
  await expectSince(null);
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

import { decide, emptySnapshot, type TxWrites } from "@quorate/core";
import { minorityOffence, nodeAt, type TestCluster, vote } from "@quorate/testkit";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ClaimsStage } from "../testing/claims-world.ts";
import { doubleOffence, nextOf, tx } from "../testing/node-world.ts";

const DEADLINE_MS = 30_000;
const EVIL = 4;

let stage: ClaimsStage;

beforeEach(async () => {
  stage = await ClaimsStage.open();
  const { node, clock, store } = stage.world;
  const monitor = node.monitor();
  // After the node's own watch has moved its view.
  const onChanges = (): void => void clock.schedule(1, () => monitor.onView(node.view.recent(10)));
  void store.watch(0n, onChanges, stage.world);
});

afterEach(() => stage.close());

const pass = (ms: number) => stage.world.clock.advance(ms);
const isKept = async (txId: string): Promise<boolean> =>
  (await stage.submissions.abortedAmong([tx(txId)])).has(tx(txId));

/** Opens an id past the nodes with the offender's own votes. Two values come with their violation and ban. */
async function write(txId: string, ...values: number[]): Promise<void> {
  const { cluster, store } = stage.world;
  const votes = values.map((value) => vote(cluster, EVIL, txId, value));
  const writesOf = (count: number): TxWrites => {
    const input = { votes: votes.slice(0, count), nowMs: 0, deadlinePassed: false };
    const { writes } = decide(emptySnapshot(tx(txId)), input, { ...cluster, bans: new Map() });
    return writes ?? expect.fail("a vote opens it");
  };
  const { violations, bans } = writesOf(2);
  const writes = { ...writesOf(1), violations, bans };
  const commit = { version: 0n, writes, bansSeen: await store.revision() };
  const [outcome] = await store.commit([commit], (await store.readConfig()).epochVersion);
  expect(outcome?.kind).toBe("committed");
  await pass(1_000);
}

async function ban(): Promise<void> {
  await stage.world.store.recordViolation(minorityOffence(stage.world.cluster, EVIL));
  await pass(100);
}

test("dissent aborts what was open at the ban, and nothing that came after", async () => {
  const { queued } = await stage.start();
  await write("before", 8);
  await ban();
  await write("after", 8);
  for (const id of ["before", "after"]) await stage.votes(id, [7, 7, 7, 7]);
  expect(await stage.status("after")).toBe("THRESHOLD_REACHED");
  await pass(1_000);
  expect([await isKept("before"), queued]).toEqual([true, ["after"]]);
});

test("a double vote under a minority ban aborts once", async () => {
  const { queued } = await stage.start();
  await ban();
  for (const id of ["first", "next"]) await write(id, 7, 8);
  for (const id of ["first", "next"]) await stage.votes(id, [7, 7, 7, 7]);
  await pass(1_000);
  expect([await isKept("first"), queued]).toEqual([true, ["next"]]);
});

test("a ban that is written anew, with evidence of a later id, has not moved", async () => {
  const { queued } = await stage.start();
  const { cluster, store } = stage.world;
  await write("first", 7, 8);
  await write("next", 8);
  const entry = doubleOffence(cluster, EVIL, "next");
  const version = (await store.readBans()).versions.get(entry.ban.peerId) ?? 0n;
  expect(await store.restoreBan(entry, version)).toBe(true);
  await stage.votes("next", [7, 7, 7, 7]);
  await pass(1_000);
  expect(queued).toEqual(["next"]);
});

test("an abort that only its dissent supports is removed", async () => {
  await ban();
  const { queued } = await stage.start();
  await write("tx", 8);
  await stage.votes("tx", [7, 7, 7, 7]);
  await stage.forge("tx", { status: "ABORTED_BYZANTINE", value: 7 });
  await pass(2_000);
  expect(queued).toEqual(["tx"]);
});

test("its vote starts no clock, on a node or in the submitter", async () => {
  await ban();
  const { queued } = await stage.start();
  await write("tx", 7);
  await stage.votes("tx", [7]);
  await pass(2 * DEADLINE_MS);
  await stage.votes("tx", [null, 7]);
  await pass(6_000);
  expect(await stage.status("tx")).toBe("COLLECTING");
  await stage.forge("tx", { status: "ABORTED_BYZANTINE", value: 7 });
  await pass(1_000);
  await stage.votes("tx", [null, null, 7, 7]);
  await pass(2_000);
  expect(queued).toEqual(["tx"]);
});

test("its vote for a result counts", async () => {
  await ban();
  const { queued } = await stage.start();
  await write("tx", 7);
  await stage.votes("tx", [7, 7, 7]);
  await pass(1_000);
  expect(queued).toEqual(["tx"]);
});

/** Puts the next charter in force, which ends the ban on the node too. */
async function advance(next: TestCluster): Promise<void> {
  await stage.world.advance(next);
  stage.world.nodes[0]?.view.setBan(nodeAt(stage.world.cluster, EVIL).peerId, null);
}

const remove = (from = stage.world.cluster): Promise<void> =>
  advance(nextOf(from, { trustees: from.set.trustees.slice(0, EVIL) }));

test.each([false, true])(
  "what a submitter that started later holds to be disputed ends at the deadline (removed: %s)",
  async (isRemoved) => {
    await ban();
    await write("tx", 8);
    if (isRemoved) await remove();
    await stage.votes("tx", [7, 7, 7, 7]);
    await stage.start();
    await pass(1_000);
    expect(await stage.status("tx")).toBe("THRESHOLD_REACHED");
    await pass(2 * DEADLINE_MS);
    expect(await isKept("tx")).toBe(true);
  },
);

test("the charter that removes it does not revive its dissent", async () => {
  const { queued } = await stage.start();
  await ban();
  await write("tx", 8);
  await remove();
  await stage.votes("tx", [7, 7, 7, 7]);
  await pass(2_000);
  expect(queued).toEqual(["tx"]);
});

test("nor does a start after its removal", async () => {
  await ban();
  await remove();
  const { queued } = await stage.start();
  await write("tx", 8);
  await stage.votes("tx", [7, 7, 7, 7]);
  await pass(2_000);
  expect(queued).toEqual(["tx"]);
});

test("a lifted ban stays lifted when its trustee leaves later", async () => {
  const { queued } = await stage.start();
  await ban();
  const second = nextOf(stage.world.cluster);
  await advance(second);
  await stage.votes("tx", [null, null, null, null, 8], second);
  await remove(second);
  await stage.votes("tx", [7, 7, 7, 7], second);
  await pass(2_000);
  expect([await isKept("tx"), queued]).toEqual([true, []]);
});

const OPEN = ["THRESHOLD_REACHED", "COLLECTING"] as const;

test.each(OPEN.flatMap((status) => ([1, 2, 4] as const).map((epoch) => [status, epoch] as const)))(
  "votes under charter 3 are paid though the record says %s under %i",
  async (status, epoch) => {
    const first = stage.world.cluster;
    const second = nextOf(first);
    const third = nextOf(second);
    for (const next of [second, third]) await advance(next);
    const { queued } = await stage.start();
    const under = { 1: first, 2: second, 4: nextOf(third) }[epoch].set;
    // With all votes, so that none is left to open it again.
    const votes = third.set.trustees.map((_, i) => vote(third, i, "tx", 7));
    await stage.forge("tx", { status, value: 7, under }, votes);
    await pass(2 * DEADLINE_MS);
    expect(queued).toEqual(["tx"]);
  },
);

import type { Rules, TxId } from "@quorate/core";
import type { Change } from "@quorate/core/ports";
import { minorityOffence, nodeAt, vote } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { TallyView } from "../../shared/tally/tally-view.ts";
import { doubleOffence, misSigned, SEVEN, tx } from "../../testing/fixtures.ts";
import { World, type WorldOptions } from "../../testing/node-world.ts";

let world: World;

const QUARANTINE = { policy: "quarantine-and-continue" } as const;
const ALONE = { running: 1 };

/** A world in which every node watches deadlines. @returns how many each watches at present */
async function open(deadlineMs: number, options: WorldOptions = {}, rules: Partial<Rules> = {}) {
  world = await World.open({ ...options, rules: { deadlineMs, ...rules } });
  const monitors = world.nodes.map((node) => node.monitor());
  for (const monitor of monitors)
    world.watch((set) => monitor.onView(set.changes.flatMap(touchedBy)));
  return () => monitors.map((monitor) => monitor.openTransactions);
}

function touchedBy(change: Change): readonly TxId[] {
  if (change.kind === "violation") return [change.violation.txId];
  return "txId" in change ? [change.txId] : [];
}

const pass = (ms: number) => world.clock.advance(ms);
const status = () => world.status("tx");
const reason = async (id = "tx") => (await world.snapshot(id)).record?.reason;
const commits = (): number =>
  world.changes("record").filter((c) => c.record.absent !== null).length;

async function expectAbsent(index: number): Promise<void> {
  const record = { absent: [nodeAt(world.cluster, index).nodeId] };
  expect(await world.snapshot("tx")).toMatchObject({ status: "THRESHOLD_REACHED", record });
}

async function expectAborted(reason: string): Promise<void> {
  const decision = { kind: "ABORT", reason };
  expect(await world.snapshot("tx")).toMatchObject({ status: "ABORTED_BYZANTINE", decision });
}

test("silence is judged once, by one node, when the deadline has passed and not before", async () => {
  const watched = await open(5_000);
  await world.hear("tx", [0, 1, 2, 3], 4_900);
  expect([commits(), watched()]).toEqual([0, [1, 1, 1, 1, 1]]);
  const asked = world.nodes.map((node) => node.operations.length);
  await pass(10_000);
  expect([commits(), watched()]).toEqual([1, [0, 0, 0, 0, 0]]);
  await expectAbsent(4);
  expect(world.changes("violation").map((c) => c.violation.type)).toEqual(["SILENT_FAILURE"]);
  // The owner alone went to the store for it.
  const judges = world.nodes.filter((one, i) => one.operations.slice(asked[i]).includes("commit"));
  expect(judges.map(({ name }) => name)).toEqual([world.byRank("tx")[0]?.name]);
});

test("a record that somebody wrote with an earlier deadline shortens none", async () => {
  await open(5_000, ALONE);
  await world.hear("tx", [0, 1, 2, 3], 20);
  const record = (await world.snapshot("tx")).record ?? expect.fail("it has opened");
  const forged = { ...record, openedAtMs: 0, deadlineAtMs: 1 };
  world.shared.publish([{ kind: "record", txId: tx("tx"), record: forged }]);
  await pass(20);
  // As a node that starts sees it.
  world.node.monitor().onView([tx("tx")]);
  await pass(4_800);
  expect(commits()).toBe(0);
  await pass(2_000);
  expect(commits()).toBe(1);
});

test("who votes early does not end the id, and who votes after the decision is not silent", async () => {
  await open(5_000);
  await world.hear("tx", [0], 14_000);
  await world.hear("tx", [1, 2, 3], 3_000);
  expect(await status()).toBe("THRESHOLD_REACHED");
  await world.hear("tx", [4], 10_000);
  expect(await status()).toBe("THRESHOLD_REACHED");
  expect([world.changes("violation"), world.changes("ban")]).toEqual([[], []]);
});

test.each([60_000, -60_000])("clocks that are %i ms off move no deadline", async (offMs) => {
  await open(5_000);
  world.clock.jump(offMs);
  await world.hear("tx", [0, 1], 1_000);
  world.clock.jump(-2 * offMs);
  await pass(3_000);
  expect(commits()).toBe(0);
  world.clock.jump(offMs);
  await pass(2_000);
  expect(commits()).toBe(1);
});

test("when the owner is gone, the next in rank judges", async () => {
  await open(1_000);
  await world.hear("tx", [0, 1], 500);
  world.byRank("tx")[0]?.store.crash();
  await pass(3_000);
  expect([commits(), await reason()]).toEqual([1, "SILENT_FAILURE"]);
});

test("a transaction on which all have voted has no silence to judge", async () => {
  const watched = await open(1_000, ALONE);
  await world.hear("tx", [0, 1, 2, 3, 4], 100);
  expect(watched()).toEqual([0]);
  await pass(5_000);
  expect(commits()).toBe(0);
});

test("a deadline is judged even when the view has dropped the transaction", async () => {
  const watched = await open(2_000, { running: 1, viewEntriesMax: 2 });
  for (const id of "abcd") await world.hear(id, [0, 1], 50);
  expect(world.node.view.record(tx("a"))).toBeNull();
  await pass(10_000);
  for (const id of "abcd") expect(await reason(id)).toBe("SILENT_FAILURE");
  expect([commits(), watched()]).toEqual([4, [0]]);
});

test.each([
  ["all have voted", [0, 1, 2, 3, 4], 0],
  ["a vote is missing", [0, 1, 2, 3], 1],
])("a result that returns to the view is read only if needed: %s", async (_, voters, reads) => {
  await open(60_000, { running: 1 });
  const { node } = world;
  await world.hear("tx", voters, 100);
  const monitor = node.monitor();
  node.view.forget(tx("tx"));
  await world.claim("tx");
  await pass(10);
  node.operations.length = 0;
  monitor.onView([tx("tx")]);
  await pass(1_000);
  expect(node.operations.filter((one) => one === "read")).toHaveLength(reads);
  expect(monitor.openTransactions).toBe(reads);
});

test("a tally that can't be written makes nobody silent, and the outage is reported", async () => {
  await open(2_000, ALONE);
  const { node } = world;
  await world.hear("tx", [0, 1, 2], 500);
  node.failCommits();
  await world.hear("tx", [3], 1_000);
  node.fault = () => null;
  await pass(5_000);
  await expectAbsent(4);
  expect(world.changes("violation")).toEqual([]);
  expect(node.metrics.value("outage_judgements_total")).toBe(1);
  expect(node.logger.records.some((r) => r.level === "error")).toBe(true);
});

test.each([0, 60_000, -60_000])("an outage is not timed by a wall clock (%i)", async (offMs) => {
  await open(5_000);
  world.clock.jump(offMs);
  await world.hear("tx", [0, 1, 2, 3], 1_000);
  world.clock.jump(-offMs);
  for (const node of world.nodes) node.failCommits();
  await world.hear("other", [0], 1_000);
  for (const node of world.nodes) node.fault = () => null;
  await pass(20_000);
  expect(world.changes("violation")).toEqual([]);
});

test("a transaction that comes back into view without its record keeps its deadline", async () => {
  const watched = await open(2_000, { running: 2, viewEntriesMax: 2 });
  for (const id of "abcd") await world.hear(id, [0, 1], 400);
  // Recorded by one of them alone; the other sees the vote, and no record.
  world.at(1).hear("a", [2]);
  await pass(200);
  expect(watched()[0]).toBe(4);
  world.at(1).store.crash();
  await pass(10_000);
  expect(await reason("a")).toBe("SILENT_FAILURE");
});

test.each(["before", "after"])("a violation written %s the threshold aborts", async (when) => {
  await open(1_000, when === "after" ? ALONE : {});
  const offence = when === "after" ? minorityOffence : doubleOffence;
  await world.store.recordViolation(offence(world.cluster, 4));
  await pass(50);
  await world.hear("tx", [0, 1, 2, 3], 100);
  if (when === "after") expect(await status()).toBe("THRESHOLD_REACHED");
  if (when === "after") await world.store.recordViolation(doubleOffence(world.cluster, 4));
  await pass(5_000);
  await expectAborted("DOUBLE_VOTING");
});

test("votes whose authors' equivocations were recorded by themselves back nothing, under either policy", async () => {
  await open(1_000, ALONE, QUARANTINE);
  await world.hear("tx", [0, 1, 2, 3, 4], 100);
  expect(await status()).toBe("THRESHOLD_REACHED");
  for (const index of [3, 4])
    await world.store.recordViolation(doubleOffence(world.cluster, index));
  await pass(10_000);
  expect(await status()).toBe("ABORTED_BYZANTINE");
});

test("what a node has in view only in part it reads, and starts the clock if the votes verify", async () => {
  await open(60_000, ALONE);
  for (const id of ["genuine", "forged"]) {
    const [own, other] = [vote(world.cluster, 0, id, 7), vote(world.cluster, 1, id, 7)];
    const { signature } = (id === "forged" ? own : other).proof;
    world.node.pipeline.offer(own);
    world.node.pipeline.offer(misSigned(other, signature));
  }
  await pass(100);
  const view = new TallyView();
  const listed = await world.list();
  for (const { txId, status, record } of listed) view.noteExisting(txId, status, record);
  const monitor = world.node.monitor({ view });
  monitor.onView(view.withStatus("COLLECTING"));
  await pass(1_000);
  expect([listed.length, monitor.openTransactions]).toEqual([2, 1]);
});

test("what was judged and stays open is not asked about at every sweep", async () => {
  await open(1_000, ALONE, QUARANTINE);
  await world.hear("tx", [0, 1], 100);
  world.node.failCommits();
  const judged = vi.spyOn(world.node.pipeline, "judgeDeadline");
  await pass(11_000);
  expect(judged.mock.calls.length).toBeGreaterThan(1);
  expect(judged.mock.calls.length).toBeLessThanOrEqual(4);
});

test("a transaction that loses its threshold after silence was judged is aborted, not left open", async () => {
  await open(1_000, { trustees: 3, threshold: 2, running: 1 }, QUARANTINE);
  await world.hear("tx", [0, 2], 3_000);
  await expectAbsent(1);
  await world.hear("tx", [2], 100, 8);
  expect(await status()).toBe("COLLECTING");
  await pass(3_000);
  await expectAborted("SILENT_FAILURE");
});

test("nobody is called silent in a transaction whose votes are archived", async () => {
  await open(5_000, ALONE);
  await world.hear("tx", [0, 1, 2, 3], 100);
  // Decided and purged before its deadline, as only a mistaken configuration would.
  await world.write("tx", { status: "CONFIRMED", decision: { kind: "SUBMIT", value: SEVEN } });
  await world.purge("tx");
  await pass(10_000);
  world.node.operations.length = 0;
  await pass(10_000);
  // It is not asked about again and again either.
  expect(world.node.operations.filter((name) => name !== "lease")).toEqual([]);
  expect([commits(), world.node.pipeline.pendingVotes]).toEqual([0, 0]);
});

import { emptySnapshot, isArchived, LIMITS, parseNodeId, unwrap } from "@quorate/core";
import { deliveries, nodeAt, prng, type TallyFault, vote } from "@quorate/testkit";
import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import {
  CLUSTER,
  doubleOffence,
  faultAt,
  logged,
  names,
  nextOf,
  peek,
  tx,
  votesOf,
} from "../../../../engine/src/testing/fixtures.ts";
import {
  World,
  type WorldNode,
  type WorldOptions,
} from "../../../../engine/src/testing/node-world.ts";

let world: World;

/** @param faults of every node's first commits. @returns the first node */
async function open(options: WorldOptions = { running: 1 }, ...faults: TallyFault[]) {
  world = await World.open(options);
  for (const node of world.nodes) node.commitFaults.push(...faults);
  return world.node;
}

/** Nodes that all decide before the first commit arrives. */
const openRace = (running = 5) => open({ running, pipeline: { staggerMs: 0 } }, { delayMs: 5 });
const commitsOf = (node: WorldNode) => node.operations.filter((o) => o === "commit").length;
const recorded = () => world.changes("vote").length;
const expectIdle = ({ pipeline }: WorldNode) =>
  expect([pipeline.pendingVotes, pipeline.failingSinceMs]).toEqual([0, null]);

/** The kinds of the outcomes after so much time. */
async function within(ms: number, ...outcomes: Promise<{ kind: string }>[]) {
  const seen = outcomes.map(peek);
  await world.pass(ms);
  return seen.map((one) => one.value()?.kind ?? "waiting");
}

describe("counting", () => {
  test("a vote handed to five pipelines at once counts once", async () => {
    await openRace();
    const outcomes = await within(1_000, ...world.nodes.map((node) => node.record("tx", 0)));
    expect(outcomes).toEqual(Array(5).fill("RECORDED"));
    expect([world.sum("commit_conflicts_total"), recorded()]).toEqual([4, 1]);
    expect(world.changes("count").map((c) => c.count)).toEqual([1]);
  });

  test("five votes seen by five nodes at once cross the threshold once, with a counter of five", async () => {
    await openRace();
    await world.hear("tx", [0, 1, 2, 3, 4], 1_000);
    const { status, record, votes } = await world.snapshot("tx");
    expect([status, record?.unanimous, votes.size]).toEqual(["THRESHOLD_REACHED", true, 5]);
    expect(world.changes("count").at(-1)?.count).toBe(5);
    expect(world.sum("threshold_reached_total")).toBe(1);
  });

  test("dissent against a reached threshold waits for no window and no owner", async () => {
    await open({ running: 2, trustees: 7, pipeline: { windowMs: 600 } });
    const statusOf = async (txId: string) => (await world.snapshot(txId)).status;
    for (const i of [0, 1]) {
      await world.hear(`tx-${i}`, [0, 1, 2, 3], 700);
      expect(await statusOf(`tx-${i}`)).toBe("THRESHOLD_REACHED");
      world.byRank(`tx-${i}`)[i]?.hear(`tx-${i}`, [4 + i], 8);
      await world.pass(1);
      expect(await statusOf(`tx-${i}`)).toBe("ABORTED_BYZANTINE");
    }
  });

  test.each([
    ["a second value", 0, 8],
    ["the vote that makes a minority", 3, 7],
  ])("%s waits for no window and no owner", async (_, trustee, value) => {
    await open({ running: 2, trustees: 7, pipeline: { windowMs: 600 } });
    await world.votes("tx", "777", 700);
    world.at(0).hear("tx", [5], 8);
    await world.pass(2_000);
    expect(await world.status("tx")).toBe("COLLECTING");
    world.byRank("tx")[1]?.hear("tx", [trustee], value);
    await world.pass(1);
    expect(await world.status("tx")).toBe("ABORTED_BYZANTINE");
  });

  test("what is complete during a slow commit shares the next one, but dissent goes at once", async () => {
    const node = await open({ running: 1, trustees: 7 });
    node.fault = faultAt("commit", { delayMs: 500 });
    for (const id of names(20)) await world.hear(id, [0, 1, 2, 3], 1_000);
    const before = commitsOf(node);
    for (const id of ["a", "b", "c"]) await world.hear(id, [0, 1, 2, 3, 4, 5, 6], 10);
    expect(commitsOf(node) - before).toBe(1);
    node.hear(names(1)[0] ?? "", [4], 8);
    await world.pass(1);
    expect(commitsOf(node) - before).toBe(2);
  });

  test("an owner that has every vote waits for nothing more, and writes them in one commit", async () => {
    await open({ running: 1, pipeline: { windowMs: 50 } });
    await world.hear("tx", [0, 1, 2, 3], 40);
    expect(world.changes("vote")).toHaveLength(0);
    await world.hear("tx", [4], 0);
    expect([recorded(), commitsOf(world.node)]).toEqual([5, 1]);
    expect(world.changes("status").map((c) => c.status)).toEqual(["THRESHOLD_REACHED"]);
  });

  test("lost replies, repeated and reordered deliveries change nothing", async () => {
    const all = ["a", "b", "c"];
    const every = deliveries(all.flatMap((id) => votesOf(id, "77777")));
    const thrice = fc.tuple(every, every, every);
    const runs = fc.property(thrice, fc.integer(), async (groups, seed) => {
      await open({ running: 3, pipeline: { staggerMs: 2 } });
      const random = prng(seed);
      for (const node of world.nodes)
        node.fault = (operation) => {
          if (!["commit", "watch", "read"].includes(operation)) return null;
          const [delayMs, dice] = [random.below(10), random.below(8)];
          if (operation === "watch") return { delayMs };
          return { delayMs, failBefore: dice === 0, loseReply: dice === 1 };
        };
      for (const [i, group] of groups.entries())
        for (const some of group) {
          for (const v of some) world.at(i).pipeline.offer(v);
          await world.pass(random.below(6));
        }
      await world.pass(60_000);
      for (const id of all) {
        const { status, votes, violations } = await world.snapshot(id);
        expect([status, votes.size, violations.size]).toEqual(["THRESHOLD_REACHED", 5, 0]);
        expect(world.changes("count").findLast((c) => c.txId === id)?.count).toBe(5);
      }
      expect(world.changes("vote")).toHaveLength(15);
      expect(world.nodes.map((n) => n.pipeline.pendingVotes)).toEqual([0, 0, 0]);
    });
    await fc.assert(runs, { numRuns: 40 });
  });
});

describe("races", () => {
  test("everyone who waits gets the outcome of their own vote", async () => {
    const node = await open();
    const cast = (voter: number, value: number) => node.record("tx", voter, value);
    const all = await within(100, cast(0, 7), cast(1, 7), cast(0, 8), cast(2, 7), cast(1, 7));
    expect(all).toEqual(["RECORDED", "RECORDED", "EQUIVOCATION", "RECORDED", "RECORDED"]);
    expect(commitsOf(node)).toBe(1);
  });

  test("of many dissenters at once each commit convicts as many as it holds, until all are", async () => {
    const node = await open({ running: 1, trustees: 100, threshold: 67 });
    await world.votes("tx", "8".repeat(33) + "7".repeat(67), 5_000);
    const counts = world.history.map((s) => s.changes.filter((c) => c.kind === "violation").length);
    expect(Math.max(...counts) * 2 * 67).toBeLessThanOrEqual(LIMITS.evidenceVotesPerCommitMax);
    expect([world.changes("violation").length, world.shared.bans.size]).toEqual([33, 33]);
    expectIdle(node);
  });

  test("however many values a trustee signs for a transaction, two of them wait", async () => {
    const node = await open();
    node.failCommits();
    for (let value = 1; value <= 500; value++) node.hear("tx", [0], value);
    expect(node.pipeline.pendingVotes).toBe(2);
    await world.pass(1);
    expect(node.refusals.filter((r) => r.code === "EQUIVOCATION")).toHaveLength(498);
    node.fault = () => null;
    await world.pass(5_000);
    expect(await world.status("tx")).toBe("ABORTED_BYZANTINE");
    expectIdle(node);
  });

  test("a key gets no more waiting votes by taking another name in the next epoch", async () => {
    const node = await open();
    node.failCommits();
    const [second, nodeId] = [nodeAt(CLUSTER, 1), unwrap(parseNodeId("renamed"))];
    const trustees = CLUSTER.set.trustees.with(1, { ...second.trustee, nodeId });
    const nodes = CLUSTER.nodes.with(1, { ...second, nodeId });
    const next = await world.advance(nextOf({ ...CLUSTER, nodes }, { trustees }));
    node.hear("tx", [1], 7);
    node.hear("tx", [1], 8);
    node.hear("tx", [0], 7, next);
    node.hear("tx", [1], 9, next);
    expect(node.pipeline.pendingVotes).toBe(3);
  });

  test("the watch is offered each trustee's verified vote, before and after it is recorded", async () => {
    const { pipeline } = await open();
    const heard = votesOf("tx", "777");
    const offered = () => heard.map(({ vote }) => pipeline.expected(vote.txId, vote.nodeId));
    expect(offered()).toEqual([undefined, undefined, undefined]);
    for (const one of heard) pipeline.offer(one);
    expect(offered().map((one) => heard.indexOf(one))).toEqual([0, 1, 2]);
    await world.pass(1_000);
    expect([pipeline.isPending(tx("tx")), offered()]).toEqual([false, heard]);
  });

  test("a commit that lost the race is decided again on what won", async () => {
    await openRace(2);
    const outcomes = world.nodes.map((node, i) => node.record("tx", 0, 7 + i));
    expect(await within(1_000, ...outcomes)).toEqual(["RECORDED", "EQUIVOCATION"]);
    const { votes, status, violations } = await world.snapshot("tx");
    expect([status, ...votes.values()]).toMatchObject([
      "ABORTED_BYZANTINE",
      { vote: { value: 7n } },
    ]);
    expect([...violations.values()]).toEqual([new Set(["DOUBLE_VOTING"])]);
    // The ban is enforced by the node whose commit holds it.
    expect(world.nodes.map((n) => n.bans.length)).toEqual([0, 1]);
  });

  test("a ban that comes first keeps the vote out, and counts once the watch has brought it", async () => {
    const node = await open({ running: 1 }, { delayMs: 50 });
    node.fault = faultAt("watch", { delayMs: 10_000 });
    const outcome = node.record("tx", 2);
    await world.pass(20);
    await world.store.recordViolation(doubleOffence(CLUSTER, 2, "other"));
    // The ban may be forged; nobody here has looked at its evidence yet.
    expect(await within(100, outcome)).toEqual(["waiting"]);
    expect([await within(12_000, outcome), recorded()]).toEqual([["BANNED"], 0]);
  });

  test("votes that arrive while a commit is under way are recorded by the next one", async () => {
    const node = await open({ running: 1 }, { delayMs: 50 });
    const early = node.record("tx", 0);
    await world.pass(20);
    const late = node.record("tx", 1);
    expect(await within(20, early, late)).toEqual(["waiting", "waiting"]);
    expect(node.pipeline.pendingVotes).toBe(2);
    expect([await within(100, early, late), recorded()]).toEqual([["RECORDED", "RECORDED"], 2]);
  });

  test.each([
    ["the owner writes alone, while the others only watch", 0, 4],
    ["when the owner keeps silent, the next in rank writes one stagger later, and only it", 1, 154],
  ])("%s", async (_, rank, atMs) => {
    await open({});
    const hearing = world.byRank("tx").slice(rank);
    for (const node of hearing) node.hear("tx", [0]);
    await world.pass(atMs - 1);
    expect(recorded()).toBe(0);
    await world.pass(2);
    expect(recorded()).toBe(1);
    await world.pass(2_000);
    expect(hearing.map(commitsOf)).toEqual(hearing.map((_, i) => (i === 0 ? 1 : 0)));
    hearing.forEach(expectIdle);
  });

  /** An id of which the node is so far from being the owner. */
  const idOfRank = (node: WorldNode, rank: number): string =>
    names(100).find((id) => world.byRank(id)[rank] === node)!;

  test("what a backup has put off does not hold up what the node owns", async () => {
    const node = await open({ pipeline: { staggerMs: 2_000 } }, { failBefore: true });
    await world.votes(idOfRank(node, 2), "7", 3_990);
    // Its turn came and failed; the retry waits, and another vote puts the transaction off again.
    await world.votes(idOfRank(node, 2), ".7", 40);
    expect(await within(10, node.record(idOfRank(node, 0), 0))).toEqual(["RECORDED"]);
    await world.pass(10_000);
    expect(recorded()).toBe(3);
  });

  test.each([
    ["as long as its own commit takes to come back through the watch", 2_000, 2_000],
    ["at most 5 s for a watch that hangs", 60_000, 4_900],
  ])("a backup waits %s", async (_, delayMs, waitsMs) => {
    const node = await open({});
    node.fault = faultAt("watch", { delayMs });
    node.hear(idOfRank(node, 0), [0]);
    node.hear(idOfRank(node, 1), [0]);
    await world.pass(waitsMs);
    expect(commitsOf(node)).toBe(1);
    await world.pass(300);
    expect([commitsOf(node), recorded()]).toEqual([2, 2]);
  });

  /** The sizes of a first backup's commits of 60 ids. Its watch shows nothing, so it goes by its timers. */
  async function backupCommits(ownersWriteFrom: number, voter = 0): Promise<number[]> {
    const node = await open({});
    node.fault = (operation) => ({ delayMs: operation === "watch" ? 60_000 : 20 });
    const commit = vi.spyOn(node.store, "commit");
    const ids = names(1_000).filter((id) => world.byRank(id)[1] === node);
    for (const [i, id] of ids.slice(0, 60).entries()) {
      node.hear(id, [0]);
      if (i >= ownersWriteFrom) world.byRank(id)[0]?.hear(id, [voter]);
    }
    await world.pass(59_000);
    expect([recorded(), node.pipeline.pendingVotes]).toEqual([voter === 0 ? 60 : 120, 0]);
    return commit.mock.calls.map(([commits]) => commits.length);
  }

  test("a backup that is needed writes twice as many after each answer", async () => {
    expect(await backupCommits(60)).toEqual([2, 4, 8, 16, 30]);
  });

  test("a backup that loses its races tries two at a time again", async () => {
    expect(await backupCommits(14)).toEqual([2, 4, 8, 16, ...Array(15).fill(2)]);
  });

  test("a backup that loses its races is still needed for a vote that only it has", async () => {
    expect(await backupCommits(0, 1)).toEqual([2, 2, 4, 4, 8, 8, 16, 16, 30, 30]);
  });

  test("the last rank writes before the deadline, however slow all is", async () => {
    const node = await open({ rules: { deadlineMs: 3_000 }, pipeline: { staggerMs: 2_000 } });
    node.fault = faultAt("watch", { delayMs: 60_000 });
    for (const rank of [0, 4]) node.hear(idOfRank(node, rank), [0]);
    await world.pass(1_000);
    node.hear(idOfRank(node, 4), [1]);
    await world.pass(1_600);
    expect(recorded()).toBe(3);
  });

  test("an equivocator can't put a backup off again and again", async () => {
    const id = idOfRank(await open({}), 1);
    await world.votes(id, "...7", 80);
    // At 160 ms. Its turn is at 154 ms, or at 254 ms if the second vote puts it off.
    await world.votes(id, "...8", 40);
    expect(await world.status(id)).toBe("ABORTED_BYZANTINE");
  });
});

describe("failures of the store", () => {
  test("after a commit of unknown result the guard of the next one shows what was written, without a read for each id", async () => {
    const node = await open({ running: 1 }, { loseReply: true });
    node.fault = faultAt("watch", { delayMs: 60_000 });
    expect([await within(1_000, node.record("tx", 0)), recorded()]).toEqual([["RECORDED"], 1]);
    const calls = node.operations.filter((o) => o === "commit" || o === "read");
    expect(calls).toEqual(["commit", "commit"]);
  });

  test("after a timeout few transactions are under way, and twice as many after each answer", async () => {
    const node = await open({ running: 1 }, { loseReply: true });
    node.fault = (operation) => ({ delayMs: operation === "watch" ? 60_000 : 100 });
    const commit = vi.spyOn(node.store, "commit");
    node.hear("first", [0]);
    await world.pass(10);
    for (const id of names(100)) node.hear(id, [0]);
    await world.pass(1_000);
    const sizes = commit.mock.calls.map(([commits]) => commits.length);
    expect(sizes.slice(0, 4)).toEqual([1, 8, 16, 32]);
    expectIdle(node);
  });

  test("after a timeout dissent waits for no commit that hangs, and for no other work", async () => {
    const node = await open({ running: 1, trustees: 7 });
    await world.hear("tx", [0, 1, 2, 3], 100);
    node.commitFaults.push({ loseReply: true }, { delayMs: 5_000 });
    await world.hear("lost", [0], 5);
    for (const id of names(50)) node.hear(id, [0, 1, 2, 3, 4, 5, 6]);
    await world.pass(1);
    node.hear("tx", [4], 8);
    await world.pass(1);
    expect(await world.status("tx")).toBe("ABORTED_BYZANTINE");
  });

  test.each([
    ["the store is back", 3_000, () => (world.node.fault = () => null)],
    ["another node writes them", 1_000, () => world.at(1).hear("tx", [0])],
  ])("while commits fail votes wait, and the node says so, until %s", async (_, ms, recover) => {
    const node = await open({ running: 2, pipeline: { staggerMs: 0 } });
    node.failCommits();
    const outcome = node.record("tx", 0);
    expect(await within(30_000, outcome)).toEqual(["waiting"]);
    expect(node.pipeline.failingSinceMs).not.toBeNull();
    recover();
    expect(await within(ms, outcome)).toEqual(["RECORDED"]);
    expectIdle(node);
  });

  test("a transaction that can't be decided holds up no other in its batch", async () => {
    const node = await open();
    // In view stands a vote that no node can have written: evidence about it can't even be worded.
    const odd = vote(CLUSTER, 0, "bad", 9);
    const votes = new Map([[node.name, { ...odd, vote: { ...odd.vote, issuedAtMs: Number.NaN } }]]);
    const snapshot = { ...emptySnapshot(tx("bad")), status: "COLLECTING", votes } as const;
    node.view.adopt({ snapshot, version: 5n, revision: 5n });
    node.hear("bad", [0]);
    expect(await within(10, node.record("good", 0))).toEqual(["RECORDED"]);
    expect(logged(node.logger)).toContain(
      "deciding a transaction failed unexpectedly, and will be retried",
    );
    expect(node.pipeline.failingSinceMs).toBeNull();
  });
});

describe("bounds and the end", () => {
  test("a full queue refuses new votes and says so", async () => {
    const { pipeline } = await open();
    // The pipeline takes verified votes on trust, so one signature serves for all of them.
    const one = vote(CLUSTER, 0, "t", 1);
    const offer = (id: string) => pipeline.offer({ ...one, vote: { ...one.vote, txId: tx(id) } });
    expect(names(LIMITS.pendingVotesMax).every(offer)).toBe(true);
    expect(await world.node.record("more", 1)).toEqual({ kind: "QUEUE_FULL" });
    // What it holds already it still answers for.
    expect([offer("more"), offer("tx-0")]).toEqual([false, true]);
  });

  test("stop settles everybody who waits, and refuses who comes later", async () => {
    const node = await open({ running: 1 }, { delayMs: 1_000 });
    const underWay = node.record("a", 0);
    await world.pass(10);
    const waiting = node.record("b", 0);
    node.pipeline.stop();
    expect(await within(0, underWay, waiting, node.record("c", 0))).toEqual(
      Array(3).fill("STOPPED"),
    );
    await world.pass(5_000);
    expect([node.pipeline.pendingVotes, recorded()]).toEqual([0, 0]);
  });

  test("drain waits for the votes under way and no longer", async () => {
    const node = await open({ running: 1 }, { delayMs: 500 });
    node.hear("a", [0]);
    const drained = node.pipeline.drain().then(() => ({ kind: "drained" }));
    expect(await within(400, drained)).toEqual(["waiting"]);
    expect([await within(200, drained), recorded()]).toEqual([["drained"], 1]);
  });
});

describe("deadlines", () => {
  test("a deadline that passes while a commit is under way is judged by the next one", async () => {
    const node = await open({ running: 1 }, {}, { delayMs: 100 });
    for (const voter of [0, 1]) await world.hear("tx", [voter], 50);
    expect(commitsOf(node)).toBe(2);
    node.pipeline.judgeDeadline(tx("tx"), 0);
    await world.pass(1_000);
    const { status, record, votes } = await world.snapshot("tx");
    expect([status, record?.reason]).toEqual(["ABORTED_BYZANTINE", "SILENT_FAILURE"]);
    expect([votes.size, record?.absent?.length]).toEqual([2, 3]);
  });

  test("a deadline that several nodes judge at once is recorded once", async () => {
    await openRace();
    await world.hear("tx", [0, 1], 50);
    for (const node of world.nodes) {
      node.commitFaults.push({ delayMs: 5 });
      node.pipeline.judgeDeadline(tx("tx"), 0);
    }
    await world.pass(1_000);
    expect(world.changes("record").filter((c) => c.record.absent !== null)).toHaveLength(1);
    expect(world.sum("transactions_aborted_byzantine_total", { reason: "SILENT_FAILURE" })).toBe(1);
  });
});

test("a transaction of an earlier epoch refuses votes of the new one and disturbs nobody", async () => {
  const node = await open();
  await world.hear("old", [0], 50);
  const next = await world.advance();
  const outcomes = ["old", "new"].map((id) => node.record(id, 1, 7, next));
  node.pipeline.judgeDeadline(tx("old"), 0);
  expect(await within(1_000, ...outcomes)).toEqual(["WRONG_EPOCH", "RECORDED"]);
  expectIdle(node);
});

// A view of two forgets the transaction before it is purged.
test.each([
  ["votes", 2],
  ["votes", 100],
  ["all", 2],
  ["all", 100],
] as const)("an archived id refuses votes (%s gone, view of %i)", async (level, viewEntriesMax) => {
  await open({ running: 2, viewEntriesMax });
  // Split over four values, and so aborted with nobody to blame.
  for (const id of ["tx", "x", "y", "z"]) await world.votes(id, "6789", 1_000);
  await world.purge("tx", level);
  await world.pass(100);
  for (const node of world.nodes) {
    expect(await within(2_000, node.record("tx", 4))).toEqual(["ARCHIVED"]);
    expectIdle(node);
    expect(node.refusals.at(-1)?.code).toBe("ARCHIVED");
  }
  // Two different votes on it are a proof all the same.
  await world.votes("tx", "....8", 2_000);
  const bans = world.nodes.flatMap((node) => node.bans);
  expect(bans).toMatchObject([{ nodeId: "node-005", grade: "PROOF" }]);
  const snapshot = await world.snapshot("tx");
  expect(isArchived(snapshot)).toBe(true);
  expect(snapshot.status).toBe(level === "votes" ? "ABORTED_BYZANTINE" : null);
});

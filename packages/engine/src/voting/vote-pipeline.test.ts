import { emptySnapshot, LIMITS, type VerifiedVote } from "@quorate/core";
import { deliveries, prng, testCluster, vote } from "@quorate/testkit";
import fc from "fast-check";
import { afterEach, describe, expect, test } from "vitest";
import {
  doubleOffence,
  peek,
  tx,
  World,
  type WorldNode,
  type WorldOptions,
} from "../testing/node-world.ts";

let world: World;

afterEach(() => world.close());

/** By default one node runs. @returns the first */
async function open(options: WorldOptions = { running: 1 }): Promise<WorldNode> {
  world = await World.open(options);
  return world.node;
}

/** Five nodes that all decide before the first commit arrives. */
async function openRace(running = 5): Promise<void> {
  await open({ running, pipeline: { staggerMs: 0 } });
  for (const node of world.nodes) node.faults.push({ operation: "commit", fault: { delayMs: 5 } });
}

const commitsOf = (node?: WorldNode) => node?.operations.filter((o) => o === "commit").length;

describe("counting", () => {
  test("a vote handed to five pipelines at once counts once", async () => {
    await openRace();
    const one = vote(world.cluster, 0, "tx", 7);
    const outcomes = world.nodes.map((node) => node.pipeline.record(one));
    await world.clock.advance(1_000);
    expect(await Promise.all(outcomes)).toEqual(Array(5).fill({ kind: "RECORDED" }));
    expect(world.sum("commit_conflicts_total")).toBe(4);
    expect(world.changes("vote")).toHaveLength(1);
    expect(world.changes("count").map((c) => c.count)).toEqual([1]);
  });

  test("five votes seen by five nodes at once cross the threshold once, with a counter of five", async () => {
    await openRace();
    await world.hear("tx", [0, 1, 2, 3, 4], 1_000);
    const snapshot = await world.snapshot("tx");
    expect(snapshot.status).toBe("THRESHOLD_REACHED");
    expect(snapshot.record?.unanimous).toBe(true);
    expect(snapshot.votes.size).toBe(5);
    expect(world.changes("count").at(-1)?.count).toBe(5);
    expect(world.sum("threshold_reached_total")).toBe(1);
  });

  test("an owner that has every vote waits for nothing more, and writes them in one commit", async () => {
    await open({ running: 1, pipeline: { windowMs: 50 } });
    await world.hear("tx", [0, 1, 2, 3], 40);
    expect(world.changes("vote")).toHaveLength(0);
    await world.hear("tx", [4], 0);
    expect(world.changes("vote")).toHaveLength(5);
    expect(commitsOf(world.node)).toBe(1);
    expect(world.changes("status").map((c) => c.status)).toEqual(["THRESHOLD_REACHED"]);
  });

  test("lost replies, repeated and reordered deliveries change nothing", async () => {
    const all = ["a", "b", "c"];
    const cluster = testCluster({ trustees: 5, threshold: 4 });
    const every = all.flatMap((id) => cluster.nodes.map((_, i) => vote(cluster, i, id, 7)));
    const runs = fc.asyncProperty(
      fc.tuple(deliveries(every), deliveries(every), deliveries(every)),
      fc.integer(),
      async (groups, seed) => {
        await open({ running: 3, pipeline: { staggerMs: 2 } });
        const random = prng(seed);
        for (const node of world.nodes)
          node.fault = (operation) => {
            if (operation !== "commit" && operation !== "watch" && operation !== "read")
              return null;
            const delayMs = random.below(10);
            const dice = random.below(8);
            if (operation === "watch") return { delayMs };
            return { delayMs, failBefore: dice === 0, loseReply: dice === 1 };
          };
        for (const [i, group] of groups.entries())
          for (const some of group) {
            for (const v of some) world.at(i).pipeline.offer(v);
            await world.clock.advance(random.below(6));
          }
        await world.clock.advance(60_000);
        for (const id of all) {
          const { status, votes: recorded, violations } = await world.snapshot(id);
          expect(status).toBe("THRESHOLD_REACHED");
          expect(recorded.size).toBe(5);
          expect(violations.size).toBe(0);
          const counts = world.changes("count").filter((c) => c.txId === id);
          expect(counts.at(-1)?.count).toBe(5);
        }
        expect(world.changes("vote")).toHaveLength(15);
        expect(world.nodes.map((n) => n.pipeline.pendingVotes)).toEqual([0, 0, 0]);
        await world.close();
      },
    );
    await fc.assert(runs, { numRuns: 40 });
  });
});

describe("races", () => {
  test("everyone who waits gets the outcome of their own vote", async () => {
    const node = await open();
    const cast = (voter: number, value: number) => node.record("tx", voter, value);
    const all = [cast(0, 7), cast(1, 7), cast(0, 8), cast(2, 7), cast(1, 7)];
    await world.clock.advance(100);
    const kinds = (await Promise.all(all)).map(({ kind }) => kind);
    expect(kinds).toEqual(["RECORDED", "RECORDED", "EQUIVOCATION", "RECORDED", "RECORDED"]);
    expect(commitsOf(node)).toBe(1);
  });

  test("of many dissenters at once each commit convicts as many as it holds, until all are", async () => {
    const node = await open({ running: 1, trustees: 100, threshold: 67 });
    for (let i = 0; i < 100; i++) node.hear("tx", [i], i < 33 ? 8 : 7);
    await world.clock.advance(5_000);
    const perCommit = world.history
      .map((set) => set.changes.filter((c) => c.kind === "violation").length)
      .filter((count) => count > 0);
    expect(perCommit.reduce((sum, count) => sum + count, 0)).toBe(33);
    expect(Math.max(...perCommit) * 2 * 67).toBeLessThanOrEqual(LIMITS.evidenceVotesPerCommitMax);
    expect((await world.store.readBans()).bans.size).toBe(33);
    expect(node.pipeline.pendingVotes).toBe(0);
  });

  test("however many values a trustee signs for a transaction, two of them wait", async () => {
    const node = await open();
    node.failCommits();
    for (let value = 1; value <= 500; value++) node.hear("tx", [0], value);
    expect(node.pipeline.pendingVotes).toBe(2);
    await world.clock.advance(1);
    expect(node.refusals.filter((r) => r.code === "EQUIVOCATION")).toHaveLength(498);
    node.fault = () => null;
    await world.clock.advance(5_000);
    expect((await world.snapshot("tx")).status).toBe("ABORTED_BYZANTINE");
    expect(node.pipeline.pendingVotes).toBe(0);
  });

  test("a commit that lost the race is decided again on what won", async () => {
    await openRace(2);
    const first = world.node.record("tx", 0);
    const second = world.at(1).pipeline.record(vote(world.cluster, 0, "tx", 8));
    await world.clock.advance(1_000);
    expect([await first, await second]).toEqual([{ kind: "RECORDED" }, { kind: "EQUIVOCATION" }]);
    const { votes: recorded, status, violations } = await world.snapshot("tx");
    expect([...recorded.values()].map((v) => v.vote.value)).toEqual([7n]);
    expect(status).toBe("ABORTED_BYZANTINE");
    expect([...violations.values()].map((types) => [...types])).toEqual([["DOUBLE_VOTING"]]);
    // The ban is enforced by the node whose commit holds it.
    expect(world.nodes.map((n) => n.bans.length)).toEqual([0, 1]);
  });

  test("a ban that comes first keeps the vote out, and counts once the watch has brought it", async () => {
    const node = await open();
    node.fault = (operation) => (operation === "watch" ? { delayMs: 10_000 } : null);
    node.faults.push({ operation: "commit", fault: { delayMs: 50 } });
    const outcome = peek(node.record("tx", 2));
    await world.clock.advance(20);
    await world.store.recordViolation(doubleOffence(world.cluster, 2, "other"));
    await world.clock.advance(100);
    // The ban may be forged; nobody here has looked at its evidence yet.
    expect(outcome.value()).toBeNull();
    await world.clock.advance(12_000);
    expect(outcome.value()).toEqual({ kind: "BANNED" });
    expect((await world.snapshot("tx")).votes.size).toBe(0);
  });

  test("votes that arrive while a commit is under way are recorded by the next one", async () => {
    const node = await open();
    node.faults.push({ operation: "commit", fault: { delayMs: 50 } });
    const early = node.record("tx", 0);
    await world.clock.advance(20);
    const late = node.record("tx", 1);
    await world.clock.advance(20);
    expect(node.pipeline.pendingVotes).toBe(2);
    await world.clock.advance(100);
    expect([await early, await late]).toEqual([{ kind: "RECORDED" }, { kind: "RECORDED" }]);
    expect((await world.snapshot("tx")).votes.size).toBe(2);
  });

  test("the owner writes alone while the others only watch", async () => {
    await open({});
    await world.hear("tx", [0], 2_000);
    const writers = world.nodes.filter((n) => n.operations.includes("commit"));
    expect(writers).toEqual(world.byRank("tx").slice(0, 1));
    expect(world.nodes.map((n) => n.pipeline.pendingVotes)).toEqual([0, 0, 0, 0, 0]);
  });

  test("when the owner keeps silent, the next in rank writes one stagger later, and only it", async () => {
    await open({});
    const [owner, next, ...rest] = world.byRank("tx");
    for (const node of world.nodes) if (node !== owner) node.hear("tx", [0]);
    await world.clock.advance(153);
    expect((await world.snapshot("tx")).votes.size).toBe(0);
    await world.clock.advance(2);
    expect((await world.snapshot("tx")).votes.size).toBe(1);
    await world.clock.advance(2_000);
    expect(commitsOf(next)).toBe(1);
    expect(rest.flatMap((n) => n.operations)).not.toContain("commit");
  });

  /** An id of which the node is so far from being the owner. */
  const idOfRank = (node: WorldNode, rank: number): string => {
    for (let i = 0; ; i++) if (world.byRank(`tx-${i}`)[rank] === node) return `tx-${i}`;
  };

  test("what a backup has put off does not hold up what the node owns", async () => {
    const node = await open({ pipeline: { staggerMs: 2_000 } });
    const others = idOfRank(node, 2);
    node.hear(others, [0]);
    node.faults.push({ operation: "commit", fault: { failBefore: true } });
    await world.clock.advance(4_010);
    // Its turn came and failed; the retry waits, and another vote puts the transaction off again.
    node.hear(others, [1]);
    await world.clock.advance(60);
    const own = peek(node.record(idOfRank(node, 0), 0));
    await world.clock.advance(10);
    expect(own.value()).toEqual({ kind: "RECORDED" });
    await world.clock.advance(10_000);
    expect((await world.snapshot(others)).votes.size).toBe(2);
  });

  test("an equivocator can't put a backup off again and again", async () => {
    const node = await open({});
    const id = idOfRank(node, 1);
    for (let i = 0; i < 20; i++) {
      node.pipeline.offer(vote(world.cluster, 3, id, i));
      await world.clock.advance(20);
    }
    expect((await world.snapshot(id)).status).toBe("ABORTED_BYZANTINE");
  });
});

describe("failures of the store", () => {
  test("after a commit of unknown result the store is read before anything else is decided", async () => {
    const node = await open();
    node.fault = (operation) => (operation === "watch" ? { delayMs: 60_000 } : null);
    node.faults.push({ operation: "commit", fault: { loseReply: true } });
    const outcome = node.record("tx", 0);
    await world.clock.advance(1_000);
    expect(await outcome).toEqual({ kind: "RECORDED" });
    expect(node.operations.filter((o) => o === "commit" || o === "read")).toEqual([
      "commit",
      "read",
    ]);
    expect(world.changes("vote")).toHaveLength(1);
  });

  test("while the store is away votes wait, and are recorded when it is back", async () => {
    const node = await open();
    node.failCommits();
    const outcome = peek(node.record("tx", 0));
    await world.clock.advance(30_000);
    expect(outcome.value()).toBeNull();
    expect(node.pipeline.failingSinceMs).not.toBeNull();
    node.fault = () => null;
    await world.clock.advance(3_000);
    expect(outcome.value()).toEqual({ kind: "RECORDED" });
    expect(node.pipeline.failingSinceMs).toBeNull();
  });

  test("a node whose votes others wrote after an outage does not count as failing any more", async () => {
    const node = await open({ running: 2, pipeline: { staggerMs: 0 } });
    node.failCommits();
    node.hear("tx", [0]);
    await world.clock.advance(5_000);
    expect(node.pipeline.failingSinceMs).not.toBeNull();
    world.at(1).hear("tx", [0]);
    await world.clock.advance(1_000);
    expect(node.pipeline.pendingVotes).toBe(0);
    expect(node.pipeline.failingSinceMs).toBeNull();
  });

  test("a transaction that can't be decided holds up no other in its batch", async () => {
    const node = await open();
    // In view stands a vote that no node can have written: evidence about it can't even be worded.
    const odd = vote(world.cluster, 0, "bad", 9);
    const { nodeId } = odd.vote;
    const votes = new Map([[nodeId, { ...odd, vote: { ...odd.vote, issuedAtMs: Number.NaN } }]]);
    const snapshot = { ...emptySnapshot(tx("bad")), status: "COLLECTING", votes } as const;
    node.view.adopt({ snapshot, version: 5n, revision: 5n });
    node.hear("bad", [0]);
    const good = peek(node.record("good", 0));
    await world.clock.advance(10);
    expect(node.logger.records.map((r) => r.message)).toContain("transaction can't be decided");
    expect(good.value()).toEqual({ kind: "RECORDED" });
    expect(node.pipeline.failingSinceMs).toBeNull();
  });
});

describe("bounds and the end", () => {
  test("a full queue refuses new votes and says so", async () => {
    const node = await open();
    const { pipeline } = node;
    // The pipeline takes verified votes on trust, so one signature serves for all of them.
    const one = vote(world.cluster, 0, "t", 1);
    const named = (i: number): VerifiedVote => ({
      ...one,
      vote: { ...one.vote, txId: tx(`t${i}`) },
    });
    for (let i = 0; i < LIMITS.pendingVotesMax; i++)
      if (!pipeline.offer(named(i))) throw new Error(`refused after ${i}`);
    expect(pipeline.offer(named(LIMITS.pendingVotesMax))).toBe(false);
    const refused = await pipeline.record(vote(world.cluster, 1, "more", 1));
    expect(refused).toEqual({ kind: "QUEUE_FULL" });
    // What it holds already it still answers for.
    expect(pipeline.offer(named(0))).toBe(true);
  });

  test("stop settles everybody who waits, and refuses who comes later", async () => {
    const node = await open();
    node.faults.push({ operation: "commit", fault: { delayMs: 1_000 } });
    const underWay = node.record("a", 0);
    await world.clock.advance(10);
    const waiting = node.record("b", 0);
    node.pipeline.stop();
    const later = node.record("c", 0);
    const stopped = { kind: "STOPPED" };
    expect(await Promise.all([underWay, waiting, later])).toEqual([stopped, stopped, stopped]);
    await world.clock.advance(5_000);
    expect(node.pipeline.pendingVotes).toBe(0);
    expect(world.changes("vote")).toHaveLength(0);
  });

  test("drain waits for the votes under way and no longer", async () => {
    const node = await open();
    node.faults.push({ operation: "commit", fault: { delayMs: 500 } });
    node.hear("a", [0]);
    const drained = peek(node.pipeline.drain().then(() => "drained"));
    await world.clock.advance(400);
    expect(drained.value()).toBeNull();
    await world.clock.advance(200);
    expect(drained.value()).toBe("drained");
    expect(world.changes("vote")).toHaveLength(1);
  });
});

describe("deadlines", () => {
  test("a deadline that passes while a commit is under way is judged by the next one", async () => {
    const node = await open();
    await world.hear("tx", [0], 50);
    node.faults.push({ operation: "commit", fault: { delayMs: 100 } });
    await world.hear("tx", [1], 50);
    expect(commitsOf(node)).toBe(2);
    node.pipeline.judgeDeadline(tx("tx"), 0);
    await world.clock.advance(1_000);
    const { status, record, votes: recorded } = await world.snapshot("tx");
    expect(recorded.size).toBe(2);
    expect(status).toBe("ABORTED_BYZANTINE");
    expect(record?.reason).toBe("SILENT_FAILURE");
    expect(record?.absent).toHaveLength(3);
  });

  test("a deadline that several nodes judge at once is recorded once", async () => {
    const node = await open({ pipeline: { staggerMs: 0 } });
    node.hear("tx", [0, 1]);
    await world.clock.advance(50);
    for (const node of world.nodes) {
      node.faults.push({ operation: "commit", fault: { delayMs: 5 } });
      node.pipeline.judgeDeadline(tx("tx"), 0);
    }
    await world.clock.advance(1_000);
    const judged = world.changes("record").filter((c) => c.record.absent !== null);
    expect(judged).toHaveLength(1);
    expect(world.sum("transactions_aborted_byzantine_total", { reason: "SILENT_FAILURE" })).toBe(1);
  });
});

describe("epochs", () => {
  test("a transaction of an earlier epoch refuses votes of the new one and disturbs nobody", async () => {
    const node = await open();
    await world.hear("old", [0], 50);
    const next = testCluster({ trustees: 5, threshold: 4, epoch: 2 });
    world.shared.setConfig(next.set);
    node.pipeline.setConfig(await world.config());
    const old = peek(node.pipeline.record(vote(next, 1, "old", 7)));
    const fresh = peek(node.pipeline.record(vote(next, 1, "new", 7)));
    node.pipeline.judgeDeadline(tx("old"), 0);
    await world.clock.advance(1_000);
    expect(fresh.value()).toEqual({ kind: "RECORDED" });
    expect(old.value()).toEqual({ kind: "WRONG_EPOCH" });
    expect(node.pipeline.failingSinceMs).toBeNull();
    expect(node.pipeline.pendingVotes).toBe(0);
  });
});

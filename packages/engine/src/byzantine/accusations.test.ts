import { onlySet, parseNodeId, unwrap, verifyEvidence } from "@quorate/core";
import { minorityOffence, nodeAt, unsignedVote, vote } from "@quorate/testkit";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { doubleOffence, nextOf, World, type WorldNode } from "../testing/node-world.ts";

let world: World;

let node: WorldNode;

beforeEach(async () => {
  world = await World.open();
  node = world.node;
});
afterEach(() => world.close());

const doubles = (): readonly string[] =>
  world
    .changes("violation")
    .filter((c) => c.violation.type === "DOUBLE_VOTING")
    .map((c) => `${c.violation.txId} ${c.violation.nodeId}`);

const bansOf = (peer: number): readonly string[] =>
  world
    .changes("ban")
    .filter((c) => c.peerId === nodeAt(world.cluster, peer).peerId)
    .map((c) => c.ban?.grade ?? "lifted");

/** A trustee that is out for an opinion. */
async function banForOpinion(index: number): Promise<void> {
  await world.store.recordViolation(minorityOffence(world.cluster, index));
  await world.clock.advance(10);
}

describe("double votes that no transaction takes in", () => {
  test("a trustee that is out for an opinion is proven to vote twice, whatever is recorded", async () => {
    await banForOpinion(2);
    for (const node of world.nodes) {
      node.accusations.refused(vote(world.cluster, 2, "tx", 7));
      node.accusations.refused(vote(world.cluster, 2, "tx", 8));
    }
    await world.clock.advance(2_000);
    expect(doubles()).toEqual(["tx node-003"]);
    expect(bansOf(2)).toEqual(["OPINION", "PROOF"]);
    // Its votes opened nothing.
    expect((await world.snapshot("tx")).status).toBeNull();
  });

  test.each(["refused first", "recorded first"])("two votes abort: %s", async (order) => {
    const stale = vote(world.cluster, 1, "tx", 8);
    const counted = vote(world.cluster, 1, "tx", 7);
    if (order === "refused first") node.accusations.refused(stale);
    node.accusations.taken(counted);
    node.pipeline.offer(counted);
    await world.clock.advance(1_000);
    if (order === "recorded first") node.accusations.refused(stale);
    await world.clock.advance(1_000);
    expect(doubles()).toEqual(["tx node-002"]);
    expect(bansOf(1)).toEqual(["PROOF"]);
    expect((await world.snapshot("tx")).status).toBe("ABORTED_BYZANTINE");
  });

  test("the same value refused twice is nothing", async () => {
    await banForOpinion(2);
    for (const atMs of [1, 2]) node.accusations.refused(vote(world.cluster, 2, "tx", 7, atMs));
    await world.clock.advance(2_000);
    expect(doubles()).toEqual([]);
  });

  test("votes of two trustees are never one trustee's double vote", async () => {
    node.accusations.conflict(vote(world.cluster, 1, "tx", 7), vote(world.cluster, 2, "tx", 8));
    await world.clock.advance(2_000);
    expect(doubles()).toEqual([]);
    expect(node.accusationJournal.entries).toEqual([]);
  });
});

describe("across epochs", () => {
  test("a value signed for one epoch and another for the next are a double vote, with evidence over both sets", async () => {
    node.hear("tx", [1], 7);
    await world.clock.advance(1_000);
    const next = nextOf(world.cluster);
    await world.advance(next);
    node.pipeline.offer(vote(next, 1, "tx", 8));
    await world.clock.advance(1_000);
    expect(doubles()).toEqual(["tx node-002"]);
    const evidence = world.changes("violation")[0]?.violation.evidence;
    if (evidence === undefined) throw new Error("there is a violation");
    const sets = new Map([...onlySet(world.cluster.set), ...onlySet(next.set)]);
    const found = unwrap(verifyEvidence(evidence, sets, world.cluster.verify));
    expect(found.sentence).toBe("node-002 signed two votes for tx in epochs 1 and 2: 7 and 8.");
    expect((await world.snapshot("tx")).status).toBe("ABORTED_BYZANTINE");
  });

  test("a transaction keeps the trustees and the threshold under which it opened", async () => {
    await world.hear("old", [0, 1], 1_000);
    const trustees = world.cluster.set.trustees.slice(0, 3);
    const next = nextOf(world.cluster, { trustees, threshold: 2 });
    await world.advance(next);
    // Two votes are enough for what opens now, and not for what was open before.
    for (const by of [0, 1]) node.pipeline.offer(vote(next, by, "new", 7));
    await world.clock.advance(1_000);
    const statuses = async (): Promise<unknown[]> =>
      Promise.all(["old", "new"].map(async (id) => (await world.snapshot(id)).status));
    expect(await statuses()).toEqual(["COLLECTING", "THRESHOLD_REACHED"]);
    // The removed trustees still have their say in it.
    await world.hear("old", [3, 4], 1_000);
    expect(await statuses()).toEqual(["THRESHOLD_REACHED", "THRESHOLD_REACHED"]);
    expect((await world.snapshot("old")).record?.epoch).toBe(1);
  });

  test("one key is one signer, under whatever names it goes", async () => {
    node.hear("tx", [1], 7);
    await world.clock.advance(1_000);
    // In the next epoch the second trustee's key goes by a new name.
    const renamed = world.cluster.set.trustees.map((t, i) =>
      i === 1 ? { ...t, nodeId: unwrap(parseNodeId("renamed")) } : t,
    );
    const next = nextOf(world.cluster, { trustees: renamed });
    await world.advance(next);
    const nodes = next.nodes.with(1, {
      ...nodeAt(next, 1),
      nodeId: unwrap(parseNodeId("renamed")),
    });
    node.hear("tx", [1], 8, { ...next, nodes });
    await world.clock.advance(1_000);
    expect(doubles()).toEqual(["tx renamed"]);
    expect(bansOf(1)).toEqual(["PROOF"]);
  });

  test("a vote of an old epoch opens nothing", async () => {
    const next = nextOf(world.cluster);
    await world.advance(next);
    const outcome = node.pipeline.record(vote(world.cluster, 1, "tx", 7));
    await world.clock.advance(1_000);
    expect(await outcome).toEqual({ kind: "WRONG_EPOCH" });
    expect((await world.snapshot("tx")).status).toBeNull();
    expect(node.refusals.map((r) => r.code)).toEqual(["WRONG_EPOCH"]);
  });
});

describe("a crash", () => {
  /** The next run: nothing of the last one but its disk, and a pipeline that has heard nothing. */
  const restart = () => world.at(1).accusationsOver(node.accusationJournal).load();

  test("between detection and record loses no accusation: it is taken up again and recorded once", async () => {
    // Nothing reaches the tally any more, and then the node is gone.
    node.fault = (operation) =>
      operation === "commit" || operation === "violation" ? { failBefore: true } : null;
    node.hear("tx", [1], 7);
    node.hear("tx", [1], 8);
    await world.clock.advance(3_000);
    expect(doubles()).toEqual([]);
    expect(node.accusationJournal.entries.map((e) => e.kind)).toEqual(["conflict"]);
    node.pipeline.stop();
    await restart();
    await world.clock.advance(5_000);
    expect(doubles()).toEqual(["tx node-002"]);
    expect(bansOf(1)).toEqual(["PROOF"]);
    expect(node.accusationJournal.entries).toEqual([]);
    await restart();
    await world.clock.advance(1_000);
    expect(doubles()).toHaveLength(1);
  });
});

test("an accusation that failed stays in the journal, whatever succeeds after it", async () => {
  node.failCommits();
  node.accusations.conflict(vote(world.cluster, 1, "a", 7), vote(world.cluster, 1, "a", 8));
  await world.clock.advance(10);
  node.pipeline.stop();
  await world.clock.advance(10);
  node.accusations.badSignature(doubleOffence(world.cluster, 2, "b"));
  await world.clock.advance(1_000);
  expect(doubles()).toEqual(["b node-003"]);
  expect(node.accusationJournal.entries.map((e) => e.kind)).toEqual(["conflict", "violation"]);
});

test("what a forger put into the tally under a trustee's name accuses nobody", async () => {
  const real = vote(world.cluster, 1, "tx", 7);
  const forged = {
    vote: unsignedVote(world.cluster, 1, { txId: "tx", value: 8 }),
    proof: vote(world.cluster, 1, "other", 8).proof,
  };
  node.accusations.conflict(forged, real);
  await world.clock.advance(1_000);
  expect(doubles()).toEqual([]);
  expect(node.accusationJournal.entries).toEqual([]);
  expect((await world.snapshot("tx")).votes.size).toBe(0);
});

import { parseNodeId, unwrap, verifyEvidence } from "@quorate/core";
import { castVotes, minorityOffence, nodeAt, vote } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { CLUSTER, doubleOffence, names, nextOf, tx } from "../../testing/fixtures.ts";
import { World, type WorldNode } from "../../testing/node-world.ts";

let world: World;
let node: WorldNode;

beforeEach(async () => {
  world = await World.open();
  node = world.node;
});

const signed = (by: number, value: number, id = "tx") => vote(CLUSTER, by, id, value);
const journaled = () => node.accusationJournal.entries.map(({ kind }) => kind);

/** The double votes that are recorded after so much time. */
async function doubles(afterMs = 1_000): Promise<readonly string[]> {
  await world.pass(afterMs);
  const violations = world.changes("violation").map(({ violation }) => violation);
  return violations.filter((v) => v.type === "DOUBLE_VOTING").map((v) => `${v.txId} ${v.nodeId}`);
}

const bansOf = (peer: number): readonly string[] =>
  world
    .changes("ban")
    .filter((c) => c.peerId === nodeAt(CLUSTER, peer).peerId)
    .map((c) => c.ban?.grade ?? "lifted");

describe("double votes that no transaction takes in", () => {
  test("a trustee that is out for an opinion is proven by two refused values, not by one twice", async () => {
    await world.store.recordViolation(minorityOffence(CLUSTER, 2));
    await world.pass(10);
    for (const atMs of [1, 2]) node.accusations.refused(vote(CLUSTER, 2, "tx", 7, atMs));
    expect(await doubles(2_000)).toEqual([]);
    for (const { accusations } of world.nodes)
      for (const value of [7, 8]) accusations.refused(signed(2, value));
    expect([await doubles(2_000), bansOf(2)]).toEqual([["tx node-003"], ["OPINION", "PROOF"]]);
    // Its votes opened nothing.
    expect(await world.status("tx")).toBeNull();
  });

  test.each(["refused first", "recorded first"])("two votes abort: %s", async (order) => {
    if (order === "refused first") node.accusations.refused(signed(1, 8));
    node.accusations.taken(signed(1, 7));
    await world.votes("tx", ".7", 1_000);
    if (order === "recorded first") node.accusations.refused(signed(1, 8));
    expect([await doubles(), bansOf(1)]).toEqual([["tx node-002"], ["PROOF"]]);
    expect(await world.status("tx")).toBe("ABORTED_BYZANTINE");
  });

  test("a refused vote is held against what the view has forgotten, with a few reads a second", async () => {
    await world.votes("tx", ".7", 1_000);
    node.view.forget(tx("tx"));
    // Brings the id back into view, without the earlier vote.
    await castVotes(world.store, CLUSTER.set, (await world.config()).epochVersion, {
      txId: tx("tx"),
      votes: [signed(0, 7)],
    });
    await world.pass(10);
    node.accusations.refused(signed(1, 8));
    expect([await doubles(2_000), bansOf(1)]).toEqual([["tx node-002"], ["PROOF"]]);
    node.operations.length = 0;
    for (const id of names(100)) node.accusations.refused(signed(2, 8, id));
    await world.pass(10);
    expect(node.operations).toEqual(Array(10).fill("read"));
  });

  test.for([
    ["another trustee's vote", signed(2, 8)],
    ["what a forger put into the tally", { ...signed(1, 8), proof: signed(1, 8, "other").proof }],
  ] as const)("%s is no half of a double vote", async ([, other]) => {
    node.accusations.conflict(other, signed(1, 7));
    expect([await doubles(2_000), journaled()]).toEqual([[], []]);
    expect((await world.snapshot("tx")).votes.size).toBe(0);
  });
});

describe("across epochs", () => {
  test("a value signed for one epoch and another for the next are a double vote, with evidence over both sets", async () => {
    await world.votes("tx", ".7", 1_000);
    await world.votes("tx", ".8", 0, await world.advance());
    expect(await doubles()).toEqual(["tx node-002"]);
    const { evidence } = world.changes("violation")[0]!.violation;
    const found = unwrap(verifyEvidence(evidence, world.sets, CLUSTER.verify));
    expect(found.sentence).toBe("node-002 signed two votes for tx in epochs 1 and 2: 7 and 8.");
    expect(await world.status("tx")).toBe("ABORTED_BYZANTINE");
  });

  test("a transaction keeps the trustees and the threshold under which it opened", async () => {
    await world.hear("old", [0, 1], 1_000);
    const next = nextOf(CLUSTER, { trustees: CLUSTER.set.trustees.slice(0, 3), threshold: 2 });
    // Two votes are enough for what opens now, and not for what was open before.
    await world.votes("new", "77", 1_000, await world.advance(next));
    const statuses = () => Promise.all(["old", "new"].map((id) => world.status(id)));
    expect(await statuses()).toEqual(["COLLECTING", "THRESHOLD_REACHED"]);
    // The removed trustees still have their say in it.
    await world.hear("old", [3, 4], 1_000);
    expect(await statuses()).toEqual(["THRESHOLD_REACHED", "THRESHOLD_REACHED"]);
    expect((await world.snapshot("old")).record?.epoch).toBe(1);
  });

  test("one key is one signer, under whatever names it goes", async () => {
    await world.votes("tx", ".7", 1_000);
    // In the next epoch the second trustee's key goes by a new name.
    const [second, nodeId] = [nodeAt(CLUSTER, 1), unwrap(parseNodeId("renamed"))];
    const trustees = CLUSTER.set.trustees.with(1, { ...second.trustee, nodeId });
    const nodes = CLUSTER.nodes.with(1, { ...second, nodeId });
    await world.votes(
      "tx",
      ".8",
      0,
      await world.advance(nextOf({ ...CLUSTER, nodes }, { trustees })),
    );
    expect([await doubles(), bansOf(1)]).toEqual([["tx renamed"], ["PROOF"]]);
  });

  test("a vote of an old epoch opens nothing", async () => {
    await world.advance();
    const outcome = node.record("tx", 1);
    await world.pass(1_000);
    expect([await outcome, await world.status("tx")]).toEqual([{ kind: "WRONG_EPOCH" }, null]);
    expect(node.refusals.map((r) => r.code)).toEqual(["WRONG_EPOCH"]);
  });
});

test("a crash between detection and record loses no accusation: it is taken up again and recorded once", async () => {
  // Nothing reaches the tally any more, and then the node is gone.
  node.fault = (operation) => ({ failBefore: operation === "commit" || operation === "violation" });
  for (const value of [7, 8]) node.hear("tx", [1], value);
  expect([await doubles(3_000), journaled()]).toEqual([[], ["conflict"]]);
  node.pipeline.stop();
  for (let restart = 0; restart < 2; restart++) {
    // Nothing of the last run but its disk, and a pipeline that has heard nothing.
    await world.at(1).accusationsOver(node.accusationJournal).load();
    expect([await doubles(5_000), journaled()]).toEqual([["tx node-002"], []]);
  }
  expect(bansOf(1)).toEqual(["PROOF"]);
});

test("an accusation that failed stays in the journal, whatever succeeds after it", async () => {
  node.failCommits();
  node.accusations.conflict(signed(1, 7, "a"), signed(1, 8, "a"));
  await world.pass(10);
  node.pipeline.stop();
  await world.pass(10);
  node.accusations.badSignature(doubleOffence(CLUSTER, 2, "b"));
  expect([await doubles(), journaled()]).toEqual([["b node-003"], ["conflict", "violation"]]);
});

import { LIMITS, type VerifiedVote } from "@quorate/core";
import { nodeAt, vote } from "@quorate/testkit";
import { afterEach, describe, expect, test } from "vitest";
import { TestTracer } from "../testing/test-tracer.ts";
import { tx, World } from "../testing/node-world.ts";
import { VoteSpans } from "./vote-spans.ts";

let world: World;

afterEach(() => world.close());

interface Node {
  readonly tracer: TestTracer;
  readonly spans: VoteSpans;
  readonly pipeline: World["nodes"][number]["pipeline"];
  readonly node: World["nodes"][number];
}

async function open(
  tracer: TestTracer = new TestTracer(),
  options: Parameters<typeof World.open>[0] = {},
): Promise<Node> {
  world = await World.open({ running: 1, ...options, tracer });
  const [node] = world.nodes;
  if (node?.spans === undefined) throw new Error("no node");
  return { tracer, spans: node.spans, pipeline: node.pipeline, node };
}

/** A frame of one vote, as it comes by gossip. */
function hear({ spans, pipeline }: Node, one: VerifiedVote): void {
  const heardAtMs = spans.now();
  pipeline.offer(one);
  spans.heard([one], { author: one.peerId, heardAtMs, checkingAtMs: heardAtMs, accepted: true });
}

describe("a traced vote", () => {
  test("has its reception, its check, its commit and the steps of the decision as one tree", async () => {
    const node = await open();
    hear(node, vote(world.cluster, 0, "tx", 7));
    await world.clock.advance(200);
    expect(node.tracer.tree()).toEqual([
      `cast/${nodeAt(world.cluster, 0).nodeId} > vote.receive accepted`,
      "vote.receive > vote.validate valid",
      "vote.validate > vote.store committed",
      "vote.store > vote.count recorded",
      "vote.store > threshold.check open",
      "vote.store > byzantine.check none",
      "vote.store > vote.aggregate moved",
    ]);
    for (const span of node.tracer.spans) {
      expect(span.endMs).not.toBeNull();
      expect(span.attributes).toMatchObject({
        "quorate.tx_id": "tx",
        "quorate.voter": nodeAt(world.cluster, 0).nodeId,
        "quorate.node_id": nodeAt(world.cluster, 0).nodeId,
      });
    }
    expect(node.tracer.named("vote.store")[0]?.attributes).toMatchObject({
      "quorate.status": "COLLECTING",
      "quorate.batch": 1,
      "quorate.revision": expect.stringMatching(/^\d+$/),
    });
  });

  test("that completes the threshold has the one span that the submitter names as its parent", async () => {
    const node = await open();
    const known = () => node.tracer.spans.filter((span) => span.knownAs !== undefined);
    for (let i = 0; i < 3; i++) hear(node, vote(world.cluster, i, "tx", 7));
    await world.clock.advance(200);
    expect(known()).toEqual([]);
    for (const i of [3, 4]) {
      hear(node, vote(world.cluster, i, "tx", 7));
      await world.clock.advance(200);
    }
    const voter = nodeAt(world.cluster, 3).nodeId;
    const attributes = { "quorate.voter": voter, "quorate.outcome": "reached" };
    expect(known()).toMatchObject([{ name: "threshold.check", knownAs: "threshold", attributes }]);
  });

  test("shows the dissent that its commit found", async () => {
    const node = await open();
    for (let i = 0; i < 4; i++) node.pipeline.offer(vote(world.cluster, i, "tx", 7));
    await world.clock.advance(200);
    hear(node, vote(world.cluster, 4, "tx", 8));
    await world.clock.advance(200);
    expect(node.tracer.named("byzantine.check")[0]?.attributes).toMatchObject({
      "quorate.outcome": "found",
      "quorate.violations": 1,
    });
    expect(node.tracer.named("vote.aggregate")[0]?.attributes).toMatchObject({
      "quorate.status": "ABORTED_BYZANTINE",
      "quorate.outcome": "moved",
    });
  });

  test("has one commit more for each race that is lost, and a failed one for a lost reply", async () => {
    const node = await open();
    node.node.faults.push({ operation: "commit", fault: { loseReply: true } });
    hear(node, vote(world.cluster, 0, "tx", 7));
    await world.clock.advance(1_000);
    const stores = node.tracer.named("vote.store");
    expect(stores.map((s) => [s.attributes["quorate.outcome"], s.failed])).toEqual([
      ["unknown", true],
      ["nothing_to_write", false],
    ]);
    // The commit had been applied: the next decision finds the vote recorded.
    expect(node.tracer.named("vote.count").at(-1)?.attributes["quorate.outcome"]).toBe("duplicate");
  });

  test("shares a commit with votes that are not traced, which have no spans", async () => {
    const node = await open(new TestTracer(true, (id) => id === "tx-a"));
    for (const id of ["tx-a", "tx-b", "tx-c"]) hear(node, vote(world.cluster, 0, id, 7));
    await world.clock.advance(200);
    expect(new Set(node.tracer.spans.map((s) => s.attributes["quorate.tx_id"]))).toEqual(
      new Set(["tx-a"]),
    );
    expect(node.tracer.named("vote.store")[0]?.attributes["quorate.batch"]).toBe(3);
    expect((await world.snapshot("tx-b")).votes.size).toBe(1);
  });
});

describe("what comes from the network", () => {
  test("makes no more spans than an author's budget, and takes none of another's", async () => {
    const node = await open();
    const { burst, perSecond } = LIMITS.tracedVotes;
    const count = (): number => node.tracer.named("vote.receive").length;
    for (let i = 0; i < 2 * burst; i++) hear(node, vote(world.cluster, 0, `tx-${i}`, 7));
    expect(count()).toBe(burst);
    hear(node, vote(world.cluster, 1, "other", 7));
    expect(count()).toBe(burst + 1);
    await world.clock.advance(1_000);
    for (let i = 0; i < 2 * burst; i++) hear(node, vote(world.cluster, 0, `later-${i}`, 7));
    expect(count()).toBe(burst + 1 + perSecond);
  });
});

describe("an own vote", () => {
  test("begins a root when it is asked for, which the other nodes know by its voter", async () => {
    const { tracer, spans } = await open(new TestTracer(true, (id) => id !== "tx-b"));
    for (const id of ["tx-a", "tx-b", "tx-c"]) spans.cast(tx(id));
    const votes = ["tx-a", "tx-b", "tx-c"].map((id) => vote(world.cluster, 0, id, 7));
    await world.clock.advance(10);
    spans.published(votes, spans.now());
    const roots = tracer.named("vote.receive");
    for (const { knownAs } of roots)
      expect(knownAs).toBe(`cast/${nodeAt(world.cluster, 0).nodeId}`);
    expect(roots.map(({ parent, startMs, endMs }) => [parent, (endMs ?? 0) - startMs])).toEqual([
      [null, 10],
      [null, 10],
    ]);
    expect(spans.turn([{ vote: votes[0] as VerifiedVote, sinceMs: 0 }], 0, 1)).not.toBeNull();
    expect(spans.turn([{ vote: votes[1] as VerifiedVote, sinceMs: 0 }], 0, 1)).toBeNull();
  });
});

test("where tracing is off nothing is made, kept or read from the clock", async () => {
  const node = await open(new TestTracer(false));
  const before = node.spans.now();
  node.spans.cast(tx("tx"));
  hear(node, vote(world.cluster, 0, "tx", 7));
  node.spans.published([vote(world.cluster, 0, "tx", 7)], 0);
  await world.clock.advance(200);
  expect([before, node.spans.now()]).toEqual([0, 0]);
  expect(node.tracer.spans).toEqual([]);
  expect((await world.snapshot("tx")).votes.size).toBe(1);
});

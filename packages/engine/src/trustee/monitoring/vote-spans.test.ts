import { LIMITS, type VerifiedVote } from "@quorate/core";
import type { SpanName } from "@quorate/core/ports";
import { nodeAt } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { CLUSTER, names, votesOf } from "../../testing/fixtures.ts";
import { World } from "../../testing/node-world.ts";
import { TestTracer } from "../../testing/test-tracer.ts";
import type { VoteSpans } from "./vote-spans.ts";

const SELF = nodeAt(CLUSTER, 0).nodeId;

let world: World;
let tracer: TestTracer;
let spans: VoteSpans;

async function open(): Promise<void> {
  tracer = new TestTracer();
  world = await World.open({ running: 1, tracer });
  spans = world.node.spans!;
}

beforeEach(() => open());

/** Each vote of the ballot comes by gossip, in a frame of its own. */
function hear(txId: string, ballot: string): void {
  for (const one of votesOf(txId, ballot)) {
    const heardAtMs = spans.now();
    world.node.pipeline.offer(one);
    spans.heard([one], { author: one.peerId, heardAtMs, checkingAtMs: heardAtMs, accepted: true });
  }
}

async function trace(...ballots: readonly string[]): Promise<void> {
  for (const ballot of ballots) {
    hear("tx", ballot);
    await world.pass(1_000);
  }
}

const last = (name: SpanName) => tracer.named(name).at(-1)?.attributes;

describe("a traced vote", () => {
  test("has its reception, its check, its commit and the steps of the decision as one tree", async () => {
    await trace("7");
    expect(tracer.tree()).toEqual([
      `cast/${SELF} > vote.receive accepted`,
      "vote.receive > vote.validate valid",
      "vote.validate > vote.store committed",
      "vote.store > vote.count recorded",
      "vote.store > threshold.check open",
      "vote.store > byzantine.check none",
      "vote.store > vote.aggregate moved",
    ]);
    const attributes = { "quorate.tx_id": "tx", "quorate.voter": SELF, "quorate.node_id": SELF };
    for (const span of tracer.spans)
      expect(span).toMatchObject({ endMs: expect.any(Number), attributes });
    expect(last("vote.store")).toMatchObject({
      "quorate.status": "COLLECTING",
      "quorate.batch": 1,
    });
    expect(last("vote.store")?.["quorate.revision"]).toMatch(/^\d+$/);
  });

  test("that completes the threshold has the one span that the submitter names as its parent", async () => {
    await trace("777", "...7", "....7");
    const attributes = { "quorate.voter": "node-004", "quorate.outcome": "reached" };
    const known = tracer.spans.filter((span) => span.knownAs !== undefined);
    expect(known).toMatchObject([{ name: "threshold.check", knownAs: "threshold", attributes }]);
  });

  test("shows the dissent that its commit found", async () => {
    await trace("7777", "....8");
    const found = { "quorate.outcome": "found", "quorate.violations": 1 };
    const moved = { "quorate.outcome": "moved", "quorate.status": "ABORTED_BYZANTINE" };
    expect([last("byzantine.check"), last("vote.aggregate")]).toMatchObject([found, moved]);
  });

  test("has one commit more for each race that is lost, and a failed one for a lost reply", async () => {
    world.node.commitFaults.push({ loseReply: true });
    await trace("7");
    expect(tracer.outcomes("vote.store")).toEqual(["unknown failed", "nothing_to_write"]);
    // The commit had been applied: the next decision finds the vote recorded.
    expect(tracer.outcomes("vote.count").at(-1)).toBe("duplicate");
  });

  test("shares a commit with votes that are not traced, which have no spans", async () => {
    tracer.samples = (id) => id === "a";
    for (const id of "abc") hear(id, "7");
    await world.pass(200);
    expect(new Set(tracer.spans.map((s) => s.attributes["quorate.tx_id"]))).toEqual(new Set("a"));
    expect(last("vote.store")?.["quorate.batch"]).toBe(3);
    expect((await world.snapshot("b")).votes.size).toBe(1);
  });
});

test("an author makes no more spans than its budget, and takes none of another's", async () => {
  const { burst, perSecond } = LIMITS.tracedVotes;
  const count = (): number => tracer.named("vote.receive").length;
  for (const id of names(2 * burst)) hear(id, "7");
  expect(count()).toBe(burst);
  await trace(".7");
  expect(count()).toBe(burst + 1);
  for (const id of names(2 * burst, "later")) hear(id, "7");
  expect(count()).toBe(burst + 1 + perSecond);
});

test("an own vote begins a root when it is asked for, which the other nodes know by its voter", async () => {
  tracer.samples = (id) => id !== "b";
  const votes = ["a", "b", "c"].flatMap((id) => votesOf(id, "7"));
  const startMs = spans.now();
  for (const one of votes) spans.cast(one.vote.txId);
  await world.pass(10);
  spans.published(votes, spans.now());
  const root = { knownAs: `cast/${SELF}`, parent: null, startMs, endMs: startMs + 10 };
  expect(tracer.named("vote.receive")).toMatchObject([root, root]);
  const hasTurn = (one: VerifiedVote) => spans.turn([{ vote: one, sinceMs: 0 }], 0, 1) !== null;
  expect(votes.map(hasTurn)).toEqual([true, false, true]);
});

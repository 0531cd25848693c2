import { decide, emptySnapshot, firstRecord, type NodeId, type TxWrites } from "@quorate/core";
import { ClaimsStage, DEADLINE_MS } from "@quorate/etcd-mode/submitter/testing";
import { minorityOffence, nodeAt, type TestCluster, vote } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { CLUSTER, doubleOffence, nextOf, SEVEN, tx, votesOf } from "../../testing/fixtures.ts";

const EVIL = 4;

let stage: ClaimsStage;

beforeEach(async () => {
  stage = await ClaimsStage.open();
  const { node, clock } = stage;
  const monitor = node.monitor();
  // After the node's own watch has moved its view.
  stage.watch(() => void clock.schedule(1, () => monitor.onView(node.view.recent(10))));
});

/** Opens an id past the nodes with the offender's own votes. Two values come with their violation and ban. */
async function write(txId: string, ...values: number[]): Promise<void> {
  const votes = values.map((value) => vote(CLUSTER, EVIL, txId, value));
  const writesOf = (count: number): TxWrites => {
    const input = { votes: votes.slice(0, count), nowMs: 0, deadlinePassed: false };
    const { writes } = decide(emptySnapshot(tx(txId)), input, { ...CLUSTER, bans: new Map() });
    return writes ?? expect.fail("a vote opens it");
  };
  const { violations, bans } = writesOf(2);
  await stage.write(txId, { ...writesOf(1), violations, bans });
  await stage.pass(1_000);
}

async function ban(): Promise<void> {
  await stage.store.recordViolation(minorityOffence(CLUSTER, EVIL));
  await stage.pass(100);
}

/** Puts the next charter in force, which ends the ban on the node too. */
async function advance(next: TestCluster): Promise<TestCluster> {
  await stage.advance(next);
  stage.node.view.setBan(nodeAt(CLUSTER, EVIL).peerId, null);
  return next;
}

const remove = (from = CLUSTER) =>
  advance(nextOf(from, { trustees: from.set.trustees.slice(0, EVIL) }));

test("dissent aborts what was open at the ban, and nothing that came after", async () => {
  const { queued } = await stage.start();
  await write("before", 8);
  await ban();
  await write("after", 8);
  for (const id of ["before", "after"]) await stage.votes(id, "7777");
  expect(await stage.status("after")).toBe("THRESHOLD_REACHED");
  await stage.pass(1_000);
  expect([await stage.isKept("before"), queued]).toEqual([true, ["after"]]);
});

test("a vote that is set aside stays in its counter", async () => {
  await ban();
  await write("after", 7);
  await stage.votes("after", "7");
  expect(stage.changes("count").at(-1)).toMatchObject({ txId: "after", count: 2 });
});

test("a double vote under a minority ban aborts once", async () => {
  const { queued } = await stage.start();
  await ban();
  for (const id of ["first", "next"]) await write(id, 7, 8);
  for (const id of ["first", "next"]) await stage.votes(id, "7777", 1_000);
  expect([await stage.isKept("first"), queued]).toEqual([true, ["next"]]);
});

test("a ban that is written anew, with evidence of a later id, has not moved", async () => {
  const { queued } = await stage.start();
  await write("first", 7, 8);
  await write("next", 8);
  const entry = doubleOffence(CLUSTER, EVIL, "next");
  const version = stage.shared.bans.get(entry.ban.peerId)?.version ?? 0n;
  expect(await stage.store.restoreBan(entry, version)).toBe(true);
  await stage.votes("next", "7777", 1_000);
  expect(queued).toEqual(["next"]);
});

test("its vote starts no clock, on a node or in the submitter", async () => {
  await ban();
  const { queued } = await stage.start();
  await write("tx", 7);
  await stage.votes("tx", "7", 2 * DEADLINE_MS);
  await stage.votes("tx", ".7", 6_000);
  expect(await stage.status("tx")).toBe("COLLECTING");
  await stage.forge("tx", "ABORTED_BYZANTINE", 1_000);
  await stage.votes("tx", "..77", 2_000);
  expect(queued).toEqual(["tx"]);
});

const STEPS = {
  ban,
  remove: () => remove(),
  assent: () => write("tx", 7),
  dissent: () => write("tx", 8),
  three: () => stage.votes("tx", "777"),
  four: () => stage.votes("tx", "7777"),
  abort: () => stage.forge("tx", "ABORTED_BYZANTINE"),
};

test.for([
  ["an abort that only its dissent supports is removed", ["ban"], ["dissent", "four", "abort"]],
  ["its vote for a result counts", ["ban"], ["assent", "three"]],
  ["its removal does not revive its dissent", [], ["ban", "dissent", "remove", "four"]],
  ["nor does a start after its removal", ["ban", "remove"], ["dissent", "four"]],
] as const)("%s", async ([, beforeStart, afterStart]) => {
  for (const step of beforeStart) await STEPS[step]();
  const { queued } = await stage.start();
  for (const step of afterStart) await STEPS[step]();
  await stage.pass(1_000);
  expect(queued).toEqual(["tx"]);
});

test.each([false, true])(
  "what a submitter that started later holds to be disputed ends at the deadline (removed: %s)",
  async (isRemoved) => {
    await ban();
    await write("tx", 8);
    if (isRemoved) await remove();
    await stage.votes("tx", "7777");
    await stage.start(1_000);
    expect(await stage.status("tx")).toBe("THRESHOLD_REACHED");
    await stage.pass(2 * DEADLINE_MS);
    expect(await stage.isKept("tx")).toBe(true);
  },
);

test("a lifted ban stays lifted when its trustee leaves later", async () => {
  const { queued } = await stage.start();
  await ban();
  const second = await advance(nextOf(CLUSTER));
  await stage.votes("tx", "....8", 0, second);
  await remove(second);
  await stage.votes("tx", "7777", 2_000, second);
  expect([await stage.isKept("tx"), queued]).toEqual([true, []]);
});

const OPEN = ["THRESHOLD_REACHED", "COLLECTING"] as const;

test.each(OPEN.flatMap((status) => ([1, 2, 4] as const).map((epoch) => [status, epoch] as const)))(
  "votes under charter 3 are paid though the record says %s under %i",
  async (status, epoch) => {
    const second = await advance(nextOf(CLUSTER));
    const third = await advance(nextOf(second));
    const { queued } = await stage.start();
    const under = { 1: CLUSTER, 2: second, 4: nextOf(third) }[epoch];
    // With all votes, so that none is left to open it again.
    const newVotes = votesOf("tx", "77777", third);
    await stage.forge("tx", status, 2 * DEADLINE_MS, { under, newVotes });
    expect(queued).toEqual(["tx"]);
  },
);

describe("under rules version 3", () => {
  const EVIL_NAME = nodeAt(CLUSTER, EVIL).nodeId;
  let v3: TestCluster;

  beforeEach(async () => {
    v3 = await advance(nextOf(CLUSTER, { rules: { ...CLUSTER.set.rules, version: 3 } }));
  });

  const cast = (ballot: string, ms = 0, txId = "tx") => stage.votes(txId, ballot, ms, v3);

  /** Rewrites whom the id's record excludes, and adds these votes past the nodes. */
  async function forgeExclusions(excluded: NodeId[], ballot = ""): Promise<void> {
    const { status, record } = await stage.snapshot("tx");
    const newVotes = votesOf("tx", ballot, v3);
    await stage.write("tx", { status, record: { ...record, excluded }, newVotes });
    await stage.pass(100);
  }

  const ACTS = {
    start: () => stage.start(),
    dissent: () => cast("....8", 100),
    "second value": () => cast("....7", 100),
    one: () => cast("7", 100),
    three: () => cast(".777", 100),
    four: () => cast("7777", 100),
    ban: async () => {
      await stage.store.recordViolation(minorityOffence(v3, EVIL));
      await stage.pass(100);
    },
    lift: () => advance(nextOf(v3)),
    "forged abort": () => stage.forge("tx", "ABORTED_BYZANTINE", 1_000, { under: v3 }),
    "erased exclusion": () => forgeExclusions([]),
    "votes without the exclusion": () => forgeExclusions([], "77"),
    "forged exclusion": () => forgeExclusions([EVIL_NAME]),
    deadlines: () => stage.pass(2 * DEADLINE_MS),
  };

  async function outcomeOf(story: string): Promise<string> {
    for (const act of story.split(", ")) await ACTS[act]();
    await stage.pass(2 * DEADLINE_MS);
    if (await stage.isKept("tx")) return "abort";
    return (await stage.row("tx")) === null ? "open" : "result";
  }

  test.for([
    ["a double vote on a lone id aborts nothing", "start, dissent, second value, four"],
    ["nor does it support a forged abort", "start, dissent, second value, forged abort, four"],
    ["dissent on an id that was lone at the ban aborts nothing", "start, dissent, ban, four"],
    ["the exclusion outlasts the ban", "start, dissent, ban, lift, four"],
    ["a later submitter reads it from the record", "dissent, ban, four, start"],
    ["it verifies it after the ban has ended", "dissent, ban, lift, four, start"],
    [
      "the exclusion outlasts the deadline of an unclaimed result",
      "dissent, ban, four, deadlines, start",
    ],
    ["an excluded vote starts no deadline", "start, dissent, ban, one, deadlines, three"],
    [
      "erasing the exclusion revives no dissent",
      "start, dissent, ban, one, erased exclusion, three",
    ],
    [
      "nor does writing the others' votes without it",
      "start, dissent, ban, votes without the exclusion, four",
    ],
  ])("%s", async ([, story]) => {
    expect(await outcomeOf(story)).toBe("result");
  });

  test.for([
    ["dissent aborts an id whose deadline began before the ban", "start, dissent, one, ban, three"],
    ["an exclusion without a ban hides no dissent", "start, dissent, forged exclusion, four"],
  ])("%s", async ([, story]) => {
    expect(await outcomeOf(story)).toBe("abort");
  });

  test("a submitter claims no result against dissent that a forged record excludes", async () => {
    const { queued } = await stage.start();
    const record = { ...firstRecord(v3.set, 0), value: SEVEN, excluded: [EVIL_NAME] };
    const newVotes = votesOf("tx", "77778", v3);
    await stage.write("tx", { status: "THRESHOLD_REACHED", record, newVotes });
    await stage.pass(2 * DEADLINE_MS);
    expect([await stage.isKept("tx"), queued]).toEqual([true, []]);
  });
});

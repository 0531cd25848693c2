// What a node tells its clients and its operator about aborts and bans, in both ordering modes.
import { verdictOf } from "@quorate/api/internal";
import { isoTime, renewCharter, unwrap } from "@quorate/core";
import { txIdOf } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { feedEvents } from "../../../packages/node/src/http/events.ts";
import { problemsOf } from "../../../packages/node/src/http/problems.ts";
import { recentEvents } from "../../../packages/node/src/http/recent-events.ts";
import { statusJson } from "../../../packages/node/src/http/views.ts";
import { openCharterWorld, TERMS } from "./charter-world.ts";
import { CLUSTER, etcdOrder, openWorld, trusteesOrder } from "./world.ts";

const DAY_MS = 86_400_000;

const statusAt = (world, index) =>
  statusJson({ ...(world.cluster ?? CLUSTER).nodes[index], node: world.seats[index].node });

/** Collects the transactions of a node's event stream. */
function listen({ node }) {
  const transactions = [];
  const publish = ({ events }) =>
    transactions.push(...events.flatMap(({ transaction }) => transaction ?? []));
  feedEvents({ node }, { isWanted: () => true, publish });
  return transactions;
}

async function split(world, id) {
  await world.cast(id, 1, [0, 1]);
  await world.cast(id, 2, [2, 3]);
}

describe.each([
  ["etcd mode", etcdOrder],
  ["BFT mode", trusteesOrder],
])("in %s", (_, order) => {
  test("an abort is streamed when it becomes final, and is still listed after a restart", async () => {
    const world = await openWorld(order);
    world.chain.mine(2);
    const streamed = listen(world.seats[0]);
    await world.cast("fine", 7);
    await split(world, "split");
    // This stands in for the submitter. In BFT mode the nodes ask each other.
    const batch = { kind: "aborts", charter: CLUSTER.set.fingerprint, txIds: [txIdOf("split")] };
    if (order === etcdOrder) await world.seats[0].store.ask(batch);
    await world.clock.advance(10_000);
    const aborted = streamed.filter(({ status }) => status === "ABORTED_BYZANTINE");
    expect(aborted[0]).toMatchObject({ final: false, pendingAbort: { signed: false } });
    expect(aborted.at(-1)).toMatchObject({ txId: "split", final: true });
    expect(aborted.at(-1)).not.toHaveProperty("pendingAbort");
    const listed = { txId: "split", reason: "SPLIT_VOTE" };
    expect(statusAt(world, 0).aborts).toMatchObject({
      count: 1,
      notFinal: 0,
      newest: [{ ...listed, final: true }],
    });
    expect(recentEvents(world.seats[0].node, world.clock.nowMs())).toMatchObject([
      {
        alert: "TransactionAborted",
        cause: expect.stringMatching(/^ids were aborted: split \(the votes are split/),
      },
    ]);

    await world.stop(0);
    await world.clock.advance(15_000);
    await world.start(0);
    await world.clock.advance(5_000);
    expect(statusAt(world, 0).aborts).toMatchObject({ count: 1, complete: true, newest: [listed] });
    // The restart has lost the outcome journal, and etcd still shows the node's signature.
    expect(world.staleProofs.splice(0)).toHaveLength(order === etcdOrder ? 1 : 0);
  });

  test("a banned node names its ban once, and no partition", async () => {
    const world = await openWorld(order);
    await world.cast("wrong", 8, [3]);
    await world.cast("wrong", 7, [0, 1, 2]);
    await world.clock.advance(5_000);
    const status = statusAt(world, 3);
    expect(status.checks).toContainEqual(expect.objectContaining({ name: "peers", ok: false }));
    const problems = problemsOf(status, { waitsMs: () => [], nowMs: 0, missing: 0 });
    expect(problems.map(({ alert }) => alert)).toEqual(["TrusteeBanned", "QuorumAtRisk"]);
    expect(verdictOf(status, problems, 0).headline).toBe("This node is banned");
  });
});

test("in etcd mode, an abort that its votes do not prove names its deadline, also after a restart", async () => {
  const world = await openWorld(etcdOrder);
  await world.cast("wrong", 8, [3]);
  await world.cast("wrong", 7, [0, 1, 2]);
  await world.clock.advance(1_000);
  // Only the ban keeps either value from three votes.
  await world.cast("early", 1, [0, 1]);
  await world.cast("early", 2, [2]);
  for (const index of [0, 1, 2]) await world.cast("proven", index, [index]);
  const finalAfter = isoTime(world.seats[0].node.view.record(txIdOf("early")).deadlineAtMs);
  const waits = () =>
    Object.fromEntries(statusAt(world, 0).aborts.newest.map((one) => [one.txId, one.pendingAbort]));
  const unsigned = { signed: false, waitsFor: "signatures", finalAfter: null };
  const early = { signed: false, waitsFor: "deadline", finalAfter };
  expect(waits()).toEqual({ wrong: unsigned, proven: unsigned, early });
  await world.stop(0);
  await world.start(0);
  await world.clock.advance(1_000);
  expect(waits()).toEqual({ wrong: unsigned, proven: unsigned, early });
  await world.clock.advance(CLUSTER.set.rules.deadlineMs);
  expect(waits().early).toEqual(unsigned);
});

test("after a renewal of the charter, an abort is final at once", async () => {
  const world = await openCharterWorld();
  await world.enact(unwrap(renewCharter(world.cluster.set, TERMS)));
  await world.working(2, [0, 1, 2, 3]);
  await split(world, "late");
  await world.until("it is final", () => statusAt(world, 0).aborts.newest[0]?.final);
  expect(statusAt(world, 0).aborts).toMatchObject({ count: 1, notFinal: 0 });
});

test("after a change of the threshold, a signed abort names the time at which the previous charter expires", async () => {
  const world = await openCharterWorld();
  await world.enact(world.successor(world.cluster.set, [0, 1, 2, 3], 4));
  await world.working(2, [0, 1, 2, 3]);
  await split(world, "late");
  await world.until("it is signed", () => statusAt(world, 0).aborts.newest[0]?.pendingAbort.signed);
  const { sinceSeconds } = await world.chain.charterInForce((await world.chain.head()).number);
  const finalAfter = isoTime(sinceSeconds * 1_000 + DAY_MS);
  expect(statusAt(world, 0).aborts).toMatchObject({
    notFinal: 1,
    newest: [{ txId: "late", final: false, pendingAbort: { waitsFor: "charter", finalAfter } }],
  });
});

import { nodeAt, type TestCluster, testCluster } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { ClaimsStage, copiedTo, SETTLE_MS, UNBACKED } from "../testing/claims-world.ts";
import {
  CLUSTER,
  failing,
  faultAt,
  logged,
  nextOf,
  tx,
  votesOf,
} from "../../../../engine/src/testing/fixtures.ts";

let stage: ClaimsStage;
let submitter: Awaited<ReturnType<ClaimsStage["start"]>>;

beforeEach(async () => {
  stage = await ClaimsStage.open();
  submitter = await stage.start();
});

const locks = () => submitter.tracer.outcomes("submission.lock");
const decisions = () => stage.changes("decision").map((c) => c.decision);

async function expectQueued(epoch = 1): Promise<void> {
  expect([await stage.status("tx"), submitter.queued]).toEqual(["SUBMITTED", ["tx"]]);
  expect(await stage.row("tx")).toMatchObject({ value: 7n, epoch });
}

describe("the settle window", () => {
  test("a unanimous transaction is claimed at once, in one span, and queued; then the claims wait for news", async () => {
    await stage.votes("tx", "77777", 50);
    await expectQueued();
    expect([decisions(), locks()]).toEqual([[{ kind: "SUBMIT", value: 7n }], ["claimed"]]);
    expect(submitter.tracer.spans[0]?.attributes["quorate.tx_id"]).toBe("tx");
    await stage.pass(950);
    expect(stage.clock.untilNextMs).toBeGreaterThan(10_000);
  });

  test("another waits for the whole window, and no longer; dissent after the claim bans, and takes nothing back", async () => {
    await stage.votes("tx", "7777", SETTLE_MS - 30);
    expect(await stage.status("tx")).toBe("THRESHOLD_REACHED");
    await stage.pass(60);
    await expectQueued();
    await stage.votes("tx", "....8", 1_000);
    await expectQueued();
    expect([...stage.shared.bans.keys()]).toEqual([nodeAt(CLUSTER, 4).peerId]);
  });

  test("the fifth vote ends the wait", async () => {
    await stage.votes("tx", "7777");
    await stage.votes("tx", "....7", 50);
    await expectQueued();
  });

  test("dissent that overtakes the claim on its way wins, and the claim comes to nothing", async () => {
    stage.fault = faultAt("commit", { delayMs: 100 });
    await stage.votes("tx", "7777", SETTLE_MS + 10);
    await stage.votes("tx", "....8", 10_000);
    expect([await stage.status("tx"), submitter.queued]).toEqual(["ABORTED_BYZANTINE", []]);
    expect([decisions(), locks()]).toMatchObject([[{ kind: "ABORT" }], ["conflict"]]);
    // An ordinary race, which accuses nobody.
    expect(["overtaken", "unbacked", "conflict"].map(submitter.count)).toEqual([1, 0, 0]);
    expect(logged(submitter.logger, "error")).toEqual([]);
  });

  test("a view that lacks a vote accuses nobody: the store is asked first", async () => {
    await stage.votes("tx", "7777");
    const read = await stage.store.read(tx("tx"));
    const votes = new Map([...read.snapshot.votes].slice(1));
    submitter.view.adopt({ ...read, snapshot: { ...read.snapshot, votes } });
    await stage.pass(SETTLE_MS + 100);
    expect([submitter.count("unbacked"), submitter.queued]).toEqual([0, ["tx"]]);
  });
});

test.each(["COLLECTING", "THRESHOLD_REACHED"] as const)(
  "a list that still says %s does not undo what the change stream has reported",
  async (status) => {
    stage.storeFault = failing("enqueue");
    await stage.votes("tx", "7777");
    const old = (await stage.list()).map((open) => ({ ...open, status }));
    submitter.claims.onListed(old);
    await stage.pass(SETTLE_MS + 50);
    expect(await stage.status("tx")).toBe("SUBMITTED");
    submitter.claims.onListed(old);
    stage.storeFault = () => {};
    await stage.pass(10_000);
    await expectQueued();
  },
);

describe("a tally is never trusted", () => {
  test.each([
    ["THRESHOLD_REACHED", ""],
    ["SUBMITTED", ""],
    ["THRESHOLD_REACHED", "7777"],
    ["SUBMITTED", "7777"],
  ] as const)("a forged %s with the copied votes '%s' is never queued", async (status, ballot) => {
    await stage.forge("forged", status, 1_000, { newVotes: copiedTo("forged", ballot) });
    if (status === "THRESHOLD_REACHED" && ballot === "") expect(locks()).toEqual(["unbacked"]);
    await stage.votes("real", "77777", 10_000);
    expect([submitter.queued, await stage.row("forged")]).toEqual([["real"], null]);
    expect(logged(submitter.logger)).toContain(UNBACKED);
  });

  test("a forged mark of unanimity does not shorten the settle window", async () => {
    await stage.votes("tx", "7777");
    await stage.forge("tx", "THRESHOLD_REACHED", SETTLE_MS / 2);
    expect([await stage.status("tx"), submitter.queued]).toEqual(["THRESHOLD_REACHED", []]);
    await stage.pass(SETTLE_MS);
    await expectQueued();
  });

  test("forgeries that were there before the start are not queued either", async () => {
    submitter.crash();
    await stage.votes("real", "77777");
    await stage.forge("one", "SUBMITTED", 0, { newVotes: copiedTo("one") });
    await stage.forge("two", "THRESHOLD_REACHED", 0, { value: 9 });
    expect((await stage.start(10_000)).queued).toEqual(["real"]);
  });

  test("a record that names another value than the votes is put right", async () => {
    await stage.votes("tx", "777");
    await stage.forge("tx", "THRESHOLD_REACHED", 0, { value: 9 });
    await stage.votes("tx", "...7", 10_000);
    await expectQueued();
  });
});

describe("after a change of the trustees", () => {
  /** The keys of the five trustees, and of two who come later. */
  const { nodes, set } = testCluster({ trustees: 7, threshold: 4 });

  /** So many trustees go, and as many come. */
  function exchange(count: number): Promise<TestCluster> {
    const trustees = set.trustees.slice(count, count + 5);
    return stage.advance(nextOf({ ...CLUSTER, nodes }, { trustees }));
  }

  test("a transaction is claimed by the votes of the epoch that it opened in", async () => {
    await stage.votes("tx", "7777");
    await exchange(2);
    expect(await stage.status("tx")).toBe("THRESHOLD_REACHED");
    await stage.pass(SETTLE_MS + 50);
    await expectQueued();
  });

  test.for([
    ["by trustees who came and who stayed", 2, "..77777"],
    ["by trustees who are in both", 1, ".7777"],
  ] as const)("what was voted under the next is paid under it: %s", async ([, count, ballot]) => {
    const newVotes = votesOf("tx", ballot, await exchange(count));
    // The record says epoch 1, as if the transaction had opened before the change.
    await stage.forge("tx", "THRESHOLD_REACHED", 10_000, { newVotes });
    await expectQueued(2);
    expect(logged(submitter.logger)).toContain(UNBACKED);
  });

  test("three votes of its own epoch and one of the next are not four", async () => {
    const newVotes = [...votesOf("tx", "777"), ...votesOf("tx", ".....7", await exchange(2))];
    await stage.forge("tx", "SUBMITTED", 10_000, { newVotes });
    expect(submitter.queued).toEqual([]);
  });
});

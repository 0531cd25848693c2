import { testCluster, valueOf } from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { ClaimsStage, SETTLE_MS } from "../testing/claims-world.ts";
import {
  CLUSTER,
  failing,
  faultAt,
  logged,
  names,
  nextOf,
  queuedRow,
  SEVEN,
  tx,
} from "../../../../engine/src/testing/fixtures.ts";

let stage: ClaimsStage;

beforeEach(async () => {
  stage = await ClaimsStage.open();
});

const waiting = async () => (await stage.submissions.counts()).QUEUED;
const confirmations = () => stage.changes("status").filter((c) => c.status === "CONFIRMED").length;

/** Takes "tx" through to FINALIZED in the database. */
async function finalize(value = 7): Promise<void> {
  await stage.submissions.enqueue([queuedRow("tx", value)], stage.lease);
  await stage.submissions.markAlreadyRecorded(stage.lease, tx("tx"), 5n);
}

test.for([
  ["was forgotten by etcd is confirmed there again", 7, 0, "CONFIRMED"],
  ["is archived is refused, and confirmed again for the same value", 7, 1, "CONFIRMED"],
  ["is archived is refused, and never reaches the chain with another value", 8, 1, "SUBMITTED"],
] as const)("what was submitted before and %s", async ([, value, archived, status]) => {
  await finalize(value);
  await stage.submissions.markConfirmed([tx("tx")]);
  stage.chain.plant(tx("tx"), valueOf(value));
  if (archived) stage.submissions.archive(tx("tx"));
  const { confirm, count, logger } = await stage.start();
  await stage.votes("tx", "77777", 100);
  const confirmed = [await confirm(), await confirm()];
  expect([await stage.status("tx"), await waiting()]).toEqual([status, 0]);
  expect(count("archived")).toBe(archived);
  const refusal = "this transaction id was submitted long ago and is archived; it is refused";
  if (archived) expect(logged(logger)).toContain(refusal);
  else expect(confirmed).toEqual([1, 0]);
});

describe("crashes and repetitions", () => {
  test("more open transactions than a view holds are all claimed at a start", async () => {
    for (const id of names(12)) await stage.votes(id, "77777");
    const { queued } = await stage.start(1_000, 3);
    expect(queued.toSorted()).toEqual(names(12).toSorted());
    for (const id of names(12)) expect(await stage.status(id)).toBe("SUBMITTED");
  });

  const newcomers = testCluster({ trustees: 7, threshold: 4 }).set.trustees.slice(2);
  test.for([
    ["nothing happens", 0, async () => {}],
    ["the t-th trustee signs a second value", 1, () => stage.votes("tx", "8")],
    ["the last trustee dissents", 1, () => stage.votes("tx", "....8")],
    ["two of its voters leave", 0, () => stage.advance(nextOf(CLUSTER, { trustees: newcomers }))],
  ] as const)(
    "a crash between claim and queue is made good at the next start, when meanwhile %s",
    async ([, bans, meanwhile]) => {
      stage.storeFault = failing("enqueue");
      const first = await stage.start();
      await stage.votes("tx", "7777", SETTLE_MS + 50);
      expect([await stage.status("tx"), await stage.row("tx")]).toEqual(["SUBMITTED", null]);
      await meanwhile();
      first.crash();
      stage.storeFault = () => {};
      const { queued } = await stage.start(50);
      expect([queued, stage.shared.bans.size]).toEqual([["tx"], bans]);
      expect(await stage.row("tx")).toMatchObject({ value: 7n, epoch: 1 });
    },
  );

  test("a lost reply of the queue is made good without a second entry", async () => {
    stage.storeFault = failing("enqueue", "after", 2);
    const { queued } = await stage.start();
    await stage.votes("tx", "77777", 10_000);
    expect([queued, await waiting()]).toEqual([["tx"], 1]);
  });

  test("a lost reply of the claim is a failed span, and is made good by reading it back", async () => {
    const { queued, tracer } = await stage.start();
    stage.fault = faultAt("commit", { loseReply: true }, 1);
    await stage.votes("tx", "77777", 1_000);
    expect([await stage.status("tx"), queued]).toEqual(["SUBMITTED", ["tx"]]);
    expect(tracer.outcomes("submission.lock")[0]).toBe("unknown failed");
  });

  test("what becomes ready while a claim is under way is not left lying", async () => {
    const { queued } = await stage.start();
    stage.fault = faultAt("commit", { delayMs: 100 });
    await stage.votes("first", "7777", SETTLE_MS);
    // Now the claim of the first is on its way, and this is SUBMITTED by another process meanwhile.
    await stage.votes("second", "77777");
    await stage.claim("second");
    await stage.pass(5_000);
    expect(queued.toSorted()).toEqual(["first", "second"]);
  });
});

test("a result whose votes have left memory is confirmed without a read", async () => {
  const { confirm, view } = await stage.start(0, 100, 7);
  await stage.votes("tx", "77777", 1_000);
  await stage.votes("newer", "777", 50);
  await finalize();
  stage.chain.plant(tx("tx"), SEVEN);
  stage.fault = faultAt("read", { failBefore: true });
  expect([view.votes(tx("tx")).size, await confirm()]).toEqual([0, 1]);
  expect([await stage.status("tx"), view.isArchived(tx("tx"))]).toEqual(["CONFIRMED", false]);
});

describe("what is final", () => {
  let confirm: () => Promise<number>;

  beforeEach(async () => {
    ({ confirm } = await stage.start());
    await stage.votes("tx", "77777", 50);
    await finalize();
    stage.chain.plant(tx("tx"), SEVEN);
  });

  test("is confirmed once, and confirming again changes nothing", async () => {
    expect([await confirm(), await confirm()]).toEqual([1, 0]);
    const record = { chain: { blockNumber: "5" } };
    expect(await stage.snapshot("tx")).toMatchObject({ status: "CONFIRMED", record });
    expect(confirmations()).toBe(1);
  });

  test("and whose confirmation lost its reply is read, not written again", async () => {
    stage.fault = faultAt("commit", { loseReply: true }, 1);
    await expect(confirm()).rejects.toThrow("lost its reply");
    await confirm();
    expect([await stage.submissions.unconfirmed(10), confirmations()]).toEqual([[], 1]);
  });
});

describe("a writer of PostgreSQL", () => {
  test("a row that calls an unpaid result final confirms nothing, and is a problem until the contract holds it", async () => {
    const { confirm, problems } = await stage.start();
    await finalize();
    await stage.votes("tx", "77777", 1_000);
    expect([await confirm(), await stage.status("tx")]).toEqual([0, "SUBMITTED"]);
    expect(problems.text).toContain("tx among them: they are not recorded");
    stage.chain.plant(tx("tx"), SEVEN);
    expect(await confirm()).toBe(1);
    expect([await stage.status("tx"), problems.text]).toEqual(["CONFIRMED", null]);
  });

  test("a row that calls a decided result aborted is a problem, and holds up nothing else", async () => {
    const { queued, problems } = await stage.start();
    await stage.submissions.abort(stage.lease, [tx("a")], "forged");
    await stage.votes("a", "77777");
    await stage.votes("b", "77777", 1_000);
    expect(queued).toEqual(["b"]);
    expect(problems.text).toContain("a among them: PostgreSQL says that their abort is final");
    stage.submissions.abortedAmong = async () => new Set();
    await stage.pass(61_000);
    expect(await stage.status("a")).toBe("SUBMITTED");
  });
});

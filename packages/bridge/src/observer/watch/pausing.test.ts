// When a whole watch pauses its guard. watch.test.ts has the slower cases, with faulty endpoints.

import { scratchFile } from "@quorate/testkit";
import { describe, expect, onTestFinished, test } from "vitest";
import { guardCalls } from "../../chain/guard/guard-calls.ts";
import { inSimulatedTime, rawLog, word } from "../../deposits/testing/entry.ts";
import { WATCH_LIMITS } from "../limits.ts";
import { signal } from "../testing/stage.ts";
import { claimOn, MARGIN_STEPS, STEP_MS, WatchStage } from "../testing/watch-stage.ts";
import { readOwnGuard } from "./compose-watch.ts";
import { openWatchFile } from "./watch-file.ts";

const TRUE = rawLog(2, 1);
const SWAPPED = claimOn({ ...TRUE, data: word(1e9) });
const INVENTED = claimOn(rawLog(2, 777));

function setUp(logs = [TRUE]) {
  const stage = new WatchStage(logs, scratchFile("observer.db"));
  onTestFinished(() => stage.stop());
  return stage;
}
const refuse = () => {
  throw new Error("it is down");
};
const takeDown = (providers) => providers.map((one) => Object.assign(one, { serveBlock: refuse }));

describe("a final receipt", () => {
  test.each(["paid", "held"])("verifies a true log that is %s", async (kind) => {
    const stage = setUp();
    stage.guard.mine({ kind, claim: claimOn(TRUE) });
    await stage.step(MARGIN_STEPS + 1);
    expect(stage.pauses).toBe(0);
    expect(stage.running.watch.figures()).toMatchObject({ unverified: 0, refuted: 0, canPause: 1 });
  });

  test.each([
    ["paid", SWAPPED, "has the log 0x"],
    ["held", SWAPPED, "has the log 0x"],
    ["paid", claimOn(TRUE, 1), "has no log at that ordinal"],
  ])("with another log or none refutes at once: %s, %#", async (kind, claim, why) => {
    const stage = setUp();
    stage.guard.mine({ kind, claim });
    await stage.step();
    expect(stage.pauses).toBe(1);
    expect(stage.check("refuted")).toContain(why);
    expect(stage.running.watch.figures()).toMatchObject({ refuted: 1, isPaused: 1 });
    expect(stage.running.watch.state().refuted).toMatchObject({ first: [{ ...claim, kind }] });
  });

  test("refutes without the scanner", async () => {
    const stage = setUp();
    for (const provider of stage.sourceProviders) provider.serve = refuse;
    stage.guard.mine({ kind: "paid", claim: SWAPPED });
    await stage.step();
    expect(stage.pauses).toBe(1);
  });

  test("refutes a true log from before firstSourceBlock", async () => {
    const stage = setUp();
    stage.guard.firstSourceBlock = 3;
    stage.guard.mine({ kind: "paid", claim: claimOn(TRUE) });
    await stage.step();
    expect(stage.check("refuted")).toContain("before the guard's firstSourceBlock");
  });

  test.each([
    [0, 2, 0],
    [0, 1, 1],
    // A predecessor's end, left in the settings.
    [2, 1, 0],
  ])(
    "of block 2, from block %i to the end %i, makes %i pauses",
    async (first, endBlock, pauses) => {
      const log = rawLog(2, 1);
      const stage = setUp([log]);
      stage.guard.firstSourceBlock = first;
      // The watch ignores this filter, which leaves the log out.
      Object.assign(stage.settings.source, { endBlock, where: { to: `0x${"12".repeat(20)}` } });
      stage.guard.mine({ kind: "paid", claim: claimOn(log) });
      await stage.step();
      expect(stage.pauses).toBe(pauses);
      if (pauses > 0)
        expect(stage.check("refuted")).toContain(
          "after source.endBlock 1: the trustees may have set different end blocks",
        );
    },
  );

  test("is awaited: one that is not final refutes nothing", async () => {
    const late = rawLog(12, 1);
    const stage = setUp([late]);
    stage.guard.mine({ kind: "paid", claim: claimOn({ ...late, data: word(1e9) }) });
    await stage.step(8);
    expect(stage.pauses).toBe(0);
    await stage.step(3);
    expect(stage.pauses).toBe(1);
  });
});

describe("while the source is down", () => {
  test("a hold is paused at half of its delay, and a resumption restarts that", async () => {
    const stage = setUp();
    takeDown(stage.sourceProviders);
    stage.guard.delaySeconds = (9 * STEP_MS) / 1_000;
    stage.guard.mine({ kind: "held", claim: claimOn(TRUE) });
    for (const pauses of [1, 2]) {
      await stage.step(4);
      expect(stage.pauses).toBe(pauses - 1);
      await stage.step();
      expect(stage.pauses).toBe(pauses);
      stage.guard.mine({ kind: "resumed" }, { kind: "rearmed" });
    }
  });

  test("a hold is paused in time although the newest block is old", async () => {
    const stage = setUp();
    takeDown(stage.sourceProviders);
    const seconds = stage.guard.chain.timeOf(0);
    stage.guard.chain.timeOf = () => seconds;
    stage.guard.delaySeconds = (3 * STEP_MS) / 1_000;
    stage.guard.mine({ kind: "held", claim: claimOn(TRUE) });
    await stage.step(2);
    expect(stage.pauses).toBe(1);
  });

  test("a payment pauses nothing, and shows as lag", async () => {
    const stage = setUp();
    takeDown(stage.sourceProviders);
    stage.guard.delaySeconds = 1;
    stage.guard.mine({ kind: "paid", claim: claimOn(TRUE) });
    await stage.step(10);
    expect(stage.pauses).toBe(0);
    const { lagSeconds, oldestUnverifiedSeconds } = stage.running.watch.figures();
    expect(Math.min(lagSeconds, oldestUnverifiedSeconds)).toBeGreaterThan(120);
  });
});

test("a watch tells who has paused and what is announced, for as long as that holds", async () => {
  const stage = setUp();
  const by = `0x${"0e".repeat(20)}`;
  const call = guardCalls.setDelay(60);
  stage.guard.mine({ kind: "paused", by }, { kind: "announced", call });
  await stage.step();
  const announcements = [{ call: "setDelay(60)" }];
  expect(stage.running.watch.state()).toMatchObject({
    isPaused: true,
    pausedBy: by,
    announcements,
  });
  stage.guard.mine({ kind: "resumed", by }, { kind: "revoked", call });
  await stage.step(2);
  expect(stage.running.watch.state()).toMatchObject({
    isPaused: false,
    pausedBy: null,
    announcements: [],
  });
});

describe("the destination", () => {
  test("may replace a block that was read by one with a forgery", async () => {
    const stage = setUp();
    await stage.step(6);
    stage.guard.reorg(3);
    stage.guard.chain.final = 2;
    stage.guard.mine({ kind: "paid", claim: SWAPPED });
    while (stage.guard.chain.final < 6) stage.guard.mine();
    await stage.step(5);
    expect(stage.pauses).toBe(1);
  });

  test("may undo a payment, which then pauses nothing", async () => {
    const stage = setUp();
    const block = stage.guard.mine({ kind: "paid", claim: INVENTED });
    await stage.step();
    stage.guard.reorg(block);
    await stage.step(MARGIN_STEPS + 2);
    expect(stage.pauses).toBe(0);
  });

  test.each([
    ["paid", 0],
    ["held", 1],
  ])("resumes, which excuses a payment and no hold: %s", async (kind, pauses) => {
    const stage = setUp();
    stage.guard.mine({ kind, claim: SWAPPED });
    stage.guard.mine({ kind: "paused" }, { kind: "resumed" }, { kind: "rearmed" });
    await stage.step(2);
    expect(stage.pauses).toBe(pauses);
  });

  test("resumes, which excuses no payment of the same block", async () => {
    const stage = setUp();
    stage.guard.mine({ kind: "paused" });
    stage.guard.mine({ kind: "rearmed" }, { kind: "resumed" }, { kind: "paid", claim: SWAPPED });
    await stage.step();
    expect(stage.pauses).toBe(1);
  });

  test("may run a transaction that was read again, with a forgery as its effect", async () => {
    const stage = setUp();
    const { guard } = stage;
    const block = guard.mine({ kind: "held", claim: claimOn(TRUE) });
    const [{ transactionHash }] = guard.chain.logs;
    await stage.step();
    guard.reorg(block);
    guard.mine({ kind: "held", claim: SWAPPED });
    guard.chain.logs[0].transactionHash = transactionHash;
    await stage.step(2);
    expect(stage.pauses).toBe(1);
  });

  test("may pay the true log in place of a forgery, which then pauses nothing", async () => {
    const late = rawLog(6, 1);
    const stage = setUp([late]);
    const block = stage.guard.mine({ kind: "paid", claim: claimOn({ ...late, data: word(1e9) }) });
    await stage.step();
    stage.guard.reorg(block);
    stage.guard.mine({ kind: "paid", claim: claimOn(late) });
    await stage.step(4);
    expect([stage.pauses, stage.running.watch.figures().unverified]).toEqual([0, 0]);
  });

  test("may undo a resumption, and the pause before it", async () => {
    const stage = setUp();
    stage.guard.mine({ kind: "paid", claim: SWAPPED });
    // The payment is read first, so that the reorg does not bring its event again.
    stage.pauseProblem = "no money";
    await stage.step();
    stage.pauseProblem = null;
    const block = stage.guard.mine({ kind: "paused" }, { kind: "resumed" }, { kind: "rearmed" });
    await stage.step(2);
    // By then the void payment's next look is far away.
    await stage.clock.advance(WATCH_LIMITS.voidKeptMs / 4);
    await stage.step();
    expect(stage.pauses).toBe(0);
    stage.guard.reorg(block);
    await stage.step(2);
    expect(stage.pauses).toBe(1);
  });
});

test("a pause that fails is named, and is made after a restart with the source down", async () => {
  const stage = setUp();
  stage.pauseProblem = "no money";
  for (const provider of stage.sourceProviders) provider.serve = refuse;
  stage.guard.mine({ kind: "paid", claim: SWAPPED });
  await stage.step();
  expect(stage.check("pause")).toContain("no money");
  expect(stage.running.watch.figures().canPause).toBe(0);
  const lapse = { reason: "funds", detail: expect.stringContaining("no money") };
  expect(stage.running.watch.state().lapses).toContainEqual(lapse);
  stage.stop();
  takeDown(stage.sourceProviders);
  stage.pauseProblem = null;
  await stage.step();
  expect(stage.pauses).toBe(1);
});

test.each([
  [
    (view) => (data, block) => view(data, block).replace(/^0x0{63}1$/, word(5)),
    "sourceChainId is 5",
  ],
  [() => () => "0x", "is not a QuorateGuard"],
])("a watch refuses a contract that is not its route's guard: %#", async (change, message) => {
  const stage = setUp();
  for (const provider of stage.guardProviders) provider.serveCall = change(stage.guard.view);
  await inSimulatedTime(stage.clock, () =>
    expect(readOwnGuard(stage.running, signal)).rejects.toThrow(message),
  );
});

test("a file that was made for another guard is emptied", () => {
  const path = scratchFile("observer.watch-guard.db");
  const marksAfterOpening = (subject) => {
    const database = openWatchFile(path, subject);
    database.exec("INSERT INTO mark SELECT count(*), '', 0 FROM mark");
    const { marks } = database.prepare("SELECT count(*) AS marks FROM mark").get();
    database.close();
    return marks;
  };
  expect([{ guard: 1 }, { guard: 1 }, { guard: 2 }].map(marksAfterOpening)).toEqual([1, 2, 1]);
});

import { scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { guardCalls } from "../../../chain/guard/guard-calls.ts";
import { rawLog, word } from "../../../deposits/testing/entry.ts";
import { claimOn, GUARDIAN, WatchStage } from "../../testing/watch-stage.ts";
import { HoldBook } from "./hold-book.ts";

const LOGS = [1, 2, 3].map((transaction) => rawLog(2, transaction));
const CLAIMS = LOGS.map((log) => claimOn(log));
const [TRUE] = CLAIMS;
const OTHERS = ["11", "22"].map((byte) => `0x${byte.repeat(20)}`);
const refuse = () => {
  throw new Error("Response is too big");
};

/** An approval guard that needs two of three guardians. */
function setUp() {
  const stage = new WatchStage([...LOGS], scratchFile("observer.db"));
  onTestFinished(() => stage.stop());
  const { guard } = stage;
  Object.assign(guard, {
    approvalsRequired: 2,
    guardians: [GUARDIAN, ...OTHERS],
    delaySeconds: 200,
  });
  return {
    stage,
    guard,
    hold: (claim = TRUE) => guard.mine({ kind: "held", claim }),
    approveAs: (by) => guard.mine({ kind: "approved", by, logHashes: [TRUE.logHash] }),
    approvals: () => stage.running.watch.state().approvals,
    kept: () => stage.running.files.guard.prepare("SELECT * FROM hold").all().length,
  };
}

test("a true hold is approved once, and the watch names the guardians that are missing", async () => {
  const { stage, hold, approveAs, approvals } = setUp();
  hold();
  await stage.step(2);
  expect(approvals()).toMatchObject({ obstacle: null, waiting: 1, late: 0 });
  await stage.step(4);
  expect(approvals().longestWaiting).toMatchObject([
    { isLate: true, approvals: 1, missing: OTHERS },
  ]);
  approveAs(OTHERS[0]);
  await stage.step(2);
  expect(approvals().waiting).toBe(0);
  expect(stage.batches).toEqual([[TRUE.logHash]]);
});

test("a refuted hold pauses without approvals, and a used guardian still approves true ones", async () => {
  const { stage, hold, approvals } = setUp();
  hold(claimOn({ ...LOGS[1], data: word(1e9) }));
  await stage.step(2);
  hold();
  await stage.step(2);
  expect([stage.pauses, stage.batches, approvals().obstacle]).toEqual([1, [[TRUE.logHash]], null]);
});

test.each([
  ["is not final", (stage) => (stage.source.logs[0] = rawLog(99, 1))],
  ["is before the guard's first block", (stage) => (stage.guard.firstSourceBlock = 3)],
  ["is before source.startBlock", (stage) => (stage.settings.source.startBlock = 3)],
  ["is after source.endBlock", (stage) => (stage.settings.source.endBlock = 1)],
  [
    "has a receipt at only one endpoint",
    (stage) => stage.sourceProviders.slice(1).map((one) => (one.serveReceipt = () => null)),
  ],
])("a log that %s is not approved", async (_, change) => {
  const { stage, hold } = setUp();
  change(stage);
  hold();
  await stage.step(2);
  expect(stage.batches).toEqual([]);
  expect(stage.check("approvals")).toContain("does not approve the hold");
});

test("a refused route gets no approvals and says why, but its watch still pauses", async () => {
  const { stage, hold, approvals } = setUp();
  stage.routeProblem = "it overlaps another";
  hold();
  hold(claimOn({ ...LOGS[1], data: word(1e9) }));
  await stage.step(2);
  expect([stage.batches, stage.pauses]).toEqual([[], 1]);
  expect([approvals().obstacle, stage.check("approvals")]).toEqual(
    Array(2).fill(stage.routeProblem),
  );
  stage.routeProblem = null;
  await stage.step(2);
  expect(stage.batches).toEqual([[TRUE.logHash]]);
});

test("a listing in place of a receipt spares a pause, but earns no approval", async () => {
  const { stage, hold } = setUp();
  for (const provider of stage.sourceProviders) provider.serveReceipt = refuse;
  hold();
  await stage.step(3);
  expect(stage.running.watch.figures()).toMatchObject({ unverified: 0, refuted: 0 });
  expect(stage.batches).toEqual([]);
  stage.sourceProviders = stage.newSourceProviders();
  await stage.step(2);
  expect(stage.batches).toHaveLength(1);
});

test("a hold that a listing has verified pauses once the receipts refute it", async () => {
  const { stage, hold } = setUp();
  const forged = { ...LOGS[0], data: word(1e9) };
  stage.source.logs[0] = forged;
  for (const provider of stage.sourceProviders) provider.serveReceipt = refuse;
  hold(claimOn(forged));
  await stage.step(3);
  expect([stage.pauses, stage.running.watch.figures().unverified]).toEqual([0, 0]);
  stage.source.logs[0] = LOGS[0];
  stage.sourceProviders = stage.newSourceProviders();
  await stage.step(3);
  expect([stage.pauses, stage.batches]).toEqual([1, []]);
});

test("reverted approvals are charged to the gas budget", async () => {
  const { stage, hold } = setUp();
  stage.settings.watch.approvalGasPerHour = 130_000;
  let reverted = 0;
  stage.approveInstead = (logHashes) => ({
    kind: "reverted",
    logHashes,
    gasUsed: 0n,
    problem: `${++reverted}`,
  });
  hold();
  await stage.step(5);
  expect(reverted).toBe(2);
});

test("an unexpected error in approving is reported, and the watch still pauses", async () => {
  const { stage, hold, approvals } = setUp();
  stage.approveInstead = () => {
    throw new TypeError("a bug");
  };
  hold();
  await stage.step(2);
  expect(approvals().obstacle).toContain('"approving" has failed unexpectedly: a bug');
  hold(claimOn({ ...LOGS[1], data: word(1e9) }));
  await stage.step();
  expect(stage.pauses).toBe(1);
  stage.approveInstead = null;
  await stage.step();
  expect([stage.batches, approvals().obstacle]).toEqual([[[TRUE.logHash]], null]);
});

test.each([
  ["a reorg", (guard, block) => guard.reorg(block + 1)],
  ["a change of guardians", (guard) => guard.mine({ kind: "guardiansSet" })],
  [
    "a cancellation and a new hold",
    (guard) => guard.mine({ kind: "cancelled", claim: TRUE }, { kind: "held", claim: TRUE }),
  ],
])("an approval that is lost by %s is sent again, also after a restart", async (_, lose) => {
  const { stage, guard, hold } = setUp();
  const block = hold();
  await stage.step(2);
  stage.stop();
  await stage.step();
  lose(guard, block);
  await stage.step(3);
  expect([stage.batches.length, guard.approversOf(TRUE.logHash)]).toEqual([2, [GUARDIAN]]);
});

test("a hold is kept until its closure is final, and a settlement raises no alarm", async () => {
  const { stage, guard, hold, kept, approvals } = setUp();
  stage.settings.watch.pollMs = 50;
  stage.approvalProblem = "the signer is down";
  let finalized = "0x0";
  for (const provider of stage.guardProviders) {
    const reply = provider.reply.bind(provider);
    provider.reply = (body) => reply(body.replace("finalized", finalized));
  }
  hold();
  await stage.step(2);
  expect(approvals().obstacle).toBe("the signer is down");
  const closedAt = guard.mine({ kind: "settled", claim: TRUE });
  await stage.step(12);
  expect([kept(), approvals().waiting]).toEqual([1, 0]);
  stage.approvalProblem = null;
  guard.reorg(closedAt);
  await stage.step(7);
  expect(guard.approversOf(TRUE.logHash)).toEqual([GUARDIAN]);
  guard.mine({ kind: "settled", claim: TRUE });
  finalized = "latest";
  await stage.step(12);
  expect([kept(), stage.pauses, approvals().obstacle]).toEqual([0, 0, null]);
});

test("the largest holds go first, and the others wait for the gas budget", async () => {
  const { stage, guard } = setUp();
  stage.settings.watch.approvalGasPerHour = 100_000;
  guard.mine(...[9, 256, 17].map((amount, at) => ({ kind: "held", claim: CLAIMS[at], amount })));
  await stage.step(3);
  expect(stage.batches).toEqual([[CLAIMS[1].logHash, CLAIMS[2].logHash]]);
  expect(stage.check("approvals")).toContain("watch.approvalGasPerHour");
  await stage.clock.advance(1_800_000);
  await stage.step();
  expect(stage.batches[1]).toEqual([TRUE.logHash]);
});

test("an unverified hold raises an alert, and pauses only once it has enough approvals", async () => {
  const { stage, hold, approveAs, approvals } = setUp();
  for (const provider of stage.sourceProviders) provider.serveBlock = refuse;
  hold();
  approveAs(OTHERS[0]);
  await stage.step(12);
  expect([stage.pauses, approvals().late]).toEqual([0, 1]);
  approveAs(OTHERS[1]);
  await stage.step(2);
  expect([stage.pauses, stage.batches]).toEqual([1, []]);
});

test.each([
  ["an error", refuse],
  ["an empty answer", () => "0x"],
])("%s of all endpoints does not make an approval guard a basic one", async (_, serveCall) => {
  const { stage, guard, hold } = setUp();
  for (const provider of stage.guardProviders) provider.serveCall = serveCall;
  hold();
  await stage.step();
  for (const provider of stage.guardProviders.slice(1)) provider.serveCall = guard.view;
  await stage.step();
  expect(stage.batches).toHaveLength(1);
});

test("one endpoint cannot stop a basic guard's overdue pause by showing approvals", async () => {
  const { stage, guard, hold, approvals } = setUp();
  guard.approvalsRequired = null;
  const other = setUp().guard;
  stage.guardProviders[0].serveCall = other.view;
  for (const provider of stage.sourceProviders) provider.serveBlock = refuse;
  hold();
  await stage.step(9);
  expect([stage.pauses, approvals()]).toEqual([1, undefined]);
});

test("an account that is not a guardian sends nothing, and says so", async () => {
  const { stage, guard, hold, approvals } = setUp();
  guard.guardians = OTHERS;
  hold();
  await stage.step();
  expect([stage.batches, approvals().obstacle]).toEqual([
    [],
    expect.stringContaining("not a guardian"),
  ]);
});

test("announced settlements cannot hide an announced withdrawal", async () => {
  const { stage, guard } = setUp();
  const settlements = Array.from({ length: 17 }, (_, ordinal) =>
    guardCalls.settle({ ...LOGS[0], ordinal }),
  );
  guard.mine(...settlements.map((call) => ({ kind: "announced", call })));
  guard.mine({ kind: "announced", call: guardCalls.withdraw(OTHERS[0], OTHERS[1], 5n) });
  await stage.step(2);
  const [first, second] = stage.running.watch.state().announcements;
  expect(first.call).toBe(`withdraw(${OTHERS[0]}, ${OTHERS[1]}, 5)`);
  expect(second.call).toMatch(/^settle\(/);
});

test.each([
  ["keeps", { to: `0x${"7".padStart(40, "0")}` }, 1, "works"],
  ["excludes", { to: OTHERS[0] }, 0, "source.where excludes"],
  ["cannot judge", { receiver: OTHERS[0] }, 0, "source.where"],
])("approval follows a source.where that %s the log", async (_, where, batches, words) => {
  const { stage, hold } = setUp();
  stage.settings.source.where = where;
  hold();
  await stage.step(2);
  expect([stage.batches.length, stage.pauses]).toEqual([batches, 0]);
  expect(stage.check("approvals")).toContain(words);
});

test("a hold that was verified before a restart is verified again with the new settings", async () => {
  const { stage, hold } = setUp();
  stage.approvalProblem = "the signer is down";
  hold();
  await stage.step();
  stage.stop();
  stage.approvalProblem = null;
  // The check of the hold fails, so only its stored stage could lead to an approval.
  for (const provider of stage.guardProviders)
    provider.serveCall = (data, block) =>
      data.endsWith(TRUE.logHash.slice(2)) ? refuse() : stage.guard.view(data, block);
  stage.settings.source.startBlock = 3;
  await stage.step();
  expect(stage.batches).toEqual([]);
});

test("a log that the scanner has stored is not approved while its block is not final", async () => {
  const { stage, hold } = setUp();
  await stage.step(2);
  stage.stop();
  // The next two steps bring the final block back to 1, just below the log's.
  stage.source.final = -1;
  hold();
  await stage.step(2);
  expect(stage.batches).toEqual([]);
  await stage.step(3);
  expect(stage.batches).toEqual([[TRUE.logHash]]);
});

test("a hold that briefly appears closed in a final block is still approved", async () => {
  const { stage, guard, hold } = setUp();
  const withoutHold = setUp().guard;
  for (const provider of stage.guardProviders)
    provider.serveCall = (data, block) =>
      (data.endsWith(TRUE.logHash.slice(2)) ? withoutHold : guard).view(data, block);
  hold();
  await stage.step(6);
  expect(stage.batches).toEqual([]);
  for (const provider of stage.guardProviders) provider.serveCall = guard.view;
  await stage.step(7);
  expect(stage.batches).toEqual([[TRUE.logHash]]);
});

test("a closure in a block that a reorg has replaced does not become final with that height", async () => {
  const { stage, guard, hold, kept } = setUp();
  stage.settings.watch.pollMs = 50;
  let finalized = 0;
  for (const provider of stage.guardProviders) {
    const reply = provider.reply.bind(provider);
    provider.reply = (body) => reply(body.replace("finalized", `0x${finalized.toString(16)}`));
  }
  hold();
  await stage.step();
  const closedAt = guard.mine({ kind: "settled", claim: TRUE });
  await stage.step(12);
  guard.reorg(closedAt);
  finalized = guard.mine({ kind: "settled", claim: TRUE }) - 1;
  await stage.step(8);
  expect(kept()).toBe(1);
});

test("assets take turns, so that a token with many decimals does not starve another", () => {
  const { stage } = setUp();
  const book = new HoldBook(stage.running.files.guard, stage.clock, 1_000);
  const [many, few] = OTHERS;
  book.add({ ...CLAIMS[0], kind: "held", asset: many, amount: 2n * 10n ** 18n }, 1);
  book.add({ ...CLAIMS[1], kind: "held", asset: many, amount: 10n ** 18n }, 1);
  book.add({ ...CLAIMS[2], kind: "held", asset: few, amount: 10n ** 12n }, 1);
  for (const one of book.due())
    book.noteCheck(one, { stage: "verified", approvers: [], lateAtMs: 0 });
  expect(book.toApprove(2)).toEqual([CLAIMS[0].logHash, CLAIMS[2].logHash]);
});

test("approvals that can't be read for two minutes are reported, until they can", async () => {
  const { stage, guard } = setUp();
  const works = () => stage.running.problems.checks().find(({ name }) => name === "approvals").ok;
  await stage.step();
  // Zero required approvals is a malformed answer.
  guard.approvalsRequired = 0;
  await stage.step(2);
  expect(works()).toBe(true);
  await stage.clock.advance(100_000);
  await stage.step();
  expect(works()).toBe(false);
  guard.approvalsRequired = 2;
  await stage.step();
  expect(works()).toBe(true);
});

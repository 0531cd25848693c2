// The tracker on the voter's real state file, with a scripted consumer.
// test/e2e/integration/deposit-tracking.test.ts covers real chains.

import { SILENT } from "@quorate/core/ports";
import { SimClock, scratchFile } from "@quorate/testkit";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { NOTICE_TOPICS } from "../../chain/guard/guard-events.ts";
import { EVENT, rawLog, word } from "../../deposits/testing/entry.ts";
import { ObserverState } from "../state.ts";
import { ScriptedGuard } from "../testing/scripted-guard.ts";
import { DepositBook } from "./deposit-book.ts";
import { Inbox } from "./inbox.ts";
import { TRACKER_LIMITS } from "./limits.ts";
import { Tracker } from "./tracker.ts";
import { withPayment } from "./transitions.ts";

const MINUTE = 60_000;
const hashOf = word;
const logOf = (number) => ({ ...rawLog(10, number), ordinal: 0, hash: hashOf(number) });
const paymentOf = (number) => {
  const hash = hashOf(number);
  return { key: hash, logHash: hash, asset: "0x0a", to: "0x0b", amount: 5n, paidIn: word(99) };
};

function setUp() {
  const clock = new SimClock();
  const stateFile = scratchFile("observer.db");
  const book = new DepositBook(":memory:", "a route");
  let state = new ObserverState(stateFile, 0);
  state.followStartBlock(SILENT);
  onTestFinished(() => (book.close(), state.close()));
  const consumer = { stage: "payable" };
  /** The stages that differ from the consumer's usual one, by the deposit's number. */
  const stages = new Map();
  const findingOf = ({ key, isOvertaken }) => ({
    stage: stages.get(Number(key)) ?? (isOvertaken ? "skipped" : consumer.stage),
  });
  const chains = {
    checksAtOnce: 3,
    check: vi.fn(async ({ deposits, assets = [] }) => ({
      findings: deposits.map(findingOf),
      assets: assets.map((asset) => ({ asset })),
    })),
    readLog: vi.fn(async () => null),
    pastPayments: vi.fn(async function* () {}),
  };
  const inbox = new Inbox();
  const voterState = () => state;
  const tracker = new Tracker({ book, clock, inbox, voterState, signature: EVENT, chains });
  const store = (number, more) => {
    const hash = hashOf(number);
    const event = { key: hash, hash, transactionHash: hash, block: 10, attempt: 1 };
    state.storeVerified(hash, [{ ...event, seenMs: clock.nowMs(), isOpen: false, ...more }], []);
  };
  return {
    consumer,
    stages,
    chains,
    inbox,
    clock,
    book,
    state: () => state,
    get: (number) => book.get(hashOf(number)),
    stageOf: (number) => book.get(hashOf(number))?.stage,
    /** Stores a deposit whose voting has finished. */
    store,
    /** Stores a deposit that the voter has just read. */
    see: (number, more) => {
      inbox.addLogs([logOf(number)]);
      store(number, more);
    },
    /** The watch reads the guard's event for a deposit. */
    announce: (kind, number) => {
      const hash = hashOf(number);
      const claim = { key: hash, logHash: hash, transactionHash: hash, ordinal: 0 };
      const log = new ScriptedGuard(() => 0).eventOf(kind, claim, 1, 30);
      inbox.addGuardTransaction({ transactionHash: word(99), logs: [log] });
    },
    restartVoter: (startBlock) => {
      state.close();
      state = new ObserverState(stateFile, startBlock);
      state.followStartBlock(SILENT);
    },
    /** @returns the pause that the tracker asks for, and the deposits that it has checked */
    round: async (afterMs = 0) => {
      await clock.advance(afterMs);
      chains.check.mockClear();
      const pauseMs = await tracker.round({});
      const deposits = chains.check.mock.calls.flatMap(([request]) => request.deposits);
      return { pauseMs, checked: deposits.map(({ key }) => Number(key)) };
    },
    work: async (afterMs = MINUTE) => {
      await clock.advance(afterMs);
      await tracker.round({});
      await tracker.round({});
    },
  };
}

test.each([
  ["--from-block", (state) => state.restartAt(0)],
  ["a move of the guard", (state) => state.followMove({ id: "new", recorder: "0x02" })],
])("a deposit that is found after %s is tracked, wherever it is stored", async (_, rewind) => {
  const world = setUp();
  world.state().followMove({ id: "old", recorder: "0x01" });
  for (const number of [1, 2]) world.store(number);
  await world.work();
  rewind(world.state());
  // The last deposit gets its old position again, so it does not reveal the change.
  for (const number of [3, 2]) world.store(number);
  await world.work();
  expect(world.stageOf(3)).toBe("payable");
});

test("a deposit that a mistaken start block has excluded is tracked again after the correction", async () => {
  const world = setUp();
  world.store(1);
  await world.work();
  world.restartVoter(1_000);
  await world.work();
  expect(world.stageOf(1)).toBeUndefined();
  world.restartVoter(0);
  await world.work();
  expect(world.stageOf(1)).toBe("payable");
});

test("a deposit leaves the list only if it is unpaid, and outside the route's blocks", async () => {
  const world = setUp();
  for (const block of [9, 10, 11, 12]) world.see(block, { block });
  world.stages.set(12, "paid");
  await world.work();
  world.restartVoter(10);
  world.state().scope.follow({ route: "", endBlock: 10 });
  await world.work(60 * MINUTE);
  expect([9, 10, 11, 12].map(world.stageOf)).toEqual([undefined, "payable", undefined, "paid"]);
});

test("a held deposit stays listed when the start block rises past it", async () => {
  const world = setUp();
  world.consumer.stage = "held";
  world.store(1);
  await world.work();
  const hold = { logHash: hashOf(1), asset: "0x0a", to: "0x0b", amount: 5n, paidIn: null };
  world.book.put(withPayment(world.book.get(hashOf(1)), hold, 0));
  world.restartVoter(1_000);
  await world.work();
  expect(world.stageOf(1)).toBe("held");
});

test("a consumer that the endpoints stop showing is a failure, and closes no deposit", async () => {
  const world = setUp();
  world.store(1);
  await world.work();
  world.consumer.stage = "untracked";
  for (const afterMs of [MINUTE, 61 * MINUTE])
    await expect(world.work(afterMs)).rejects.toThrow("no longer reports its payments");
  expect(world.stageOf(1)).toBe("payable");
  world.consumer.stage = "paid";
  await world.work();
  expect(world.stageOf(1)).toBe("paid");
});

test("a consumer that has never reported a payment is no failure", async () => {
  const world = setUp();
  world.consumer.stage = "untracked";
  for (const number of [1, 2]) {
    world.store(number);
    await world.work();
    expect(world.stageOf(number)).toBe("untracked");
  }
});

test("due deposits are checked in batches, and each gets its own finding", async () => {
  const world = setUp();
  const stages = ["paid", "displaced", "held", "reverts"];
  for (const [at, stage] of stages.entries()) {
    world.see(at + 1);
    world.stages.set(at + 1, stage);
  }
  expect(await world.round()).toEqual({ pauseMs: TRACKER_LIMITS.busyPauseMs, checked: [1, 2, 3] });
  expect(await world.round()).toEqual({ pauseMs: TRACKER_LIMITS.roundMs, checked: [4] });
  expect([1, 2, 3, 4].map(world.stageOf)).toEqual(stages);
  expect(world.get(4)).toMatchObject({ amount: 25n, log: { ordinal: 0 } });
  expect(world.chains.readLog).not.toHaveBeenCalled();
});

test("a payment is checked once more, and then no request is sent", async () => {
  const world = setUp();
  world.consumer.stage = "paid";
  world.see(1);
  await world.round();
  expect((await world.round(59 * MINUTE)).checked).toEqual([]);
  expect((await world.round(MINUTE)).checked).toEqual([1]);
  await world.round(600 * MINUTE);
  expect(world.chains.check).not.toHaveBeenCalled();
});

test("a deposit in voting is checked only once it is old, or the guard has named it", async () => {
  const world = setUp();
  for (const number of [1, 2, 3]) world.see(number, { isOpen: true });
  world.announce("paid", 1);
  world.stages.set(1, "paid").set(2, "held");
  expect((await world.round()).checked).toEqual([1]);
  expect(world.get(1)).toMatchObject({ stage: "paid", amount: 30n, paidIn: word(99) });
  const pauses = [];
  for (const afterMs of [0, MINUTE, 10 * MINUTE]) {
    expect((await world.round(afterMs)).checked).toEqual([]);
    pauses.push(world.get(3).dueMs - world.clock.nowMs());
  }
  expect(pauses).toEqual([3_000, 15_000, 30_000]);
  world.announce("held", 2);
  world.announce("held", 77);
  expect((await world.round()).checked).toEqual([2]);
  expect(world.get(2)).toMatchObject({ stage: "held", amount: 30n, paidIn: null });
  expect((await world.round(19 * MINUTE)).checked).toContain(3);
});

test.each([0, 1])("a pause or a resumption makes unpaid deposits due once: %i", async (notice) => {
  const world = setUp();
  for (const number of [1, 2]) world.see(number);
  world.stages.set(2, "paid");
  await world.round();
  const tell = (topic) =>
    world.inbox.addGuardTransaction({ logs: [{ topics: [topic], data: word(1) }] });
  tell(word(5));
  expect((await world.round()).checked).toEqual([]);
  tell(NOTICE_TOPICS[notice]);
  expect([(await world.round()).checked, (await world.round()).checked]).toEqual([[1], []]);
});

test.each([
  ["paid", "skipped"],
  ["held", "skipped"],
  ["reverts", "payable"],
])("beside a later deposit that is %s, a waiting one is %s", async (later, stage) => {
  const world = setUp();
  world.see(1);
  await world.work(0);
  await world.clock.advance(MINUTE);
  world.see(2);
  world.stages.set(2, later);
  await world.work(0);
  await world.work(TRACKER_LIMITS.overtakenAfterMs);
  expect(world.stageOf(1)).toBe(stage);
});

test("a log that was too large or is lost is read again, and an outage stops no check", async () => {
  const world = setUp();
  const sized = (number, bytes) => ({ ...logOf(number), data: `0x${"00".repeat(bytes)}` });
  const { logBytesMax } = TRACKER_LIMITS;
  world.inbox.addLogs([sized(1, logBytesMax), sized(2, logBytesMax + 1)]);
  for (const number of [1, 2]) world.store(number);
  world.chains.readLog.mockRejectedValueOnce(new Error("it is down")).mockResolvedValue(logOf(2));
  await world.work();
  await world.round(MINUTE);
  expect(world.get(2)).toMatchObject({ stage: "payable", log: null });
  await world.round(MINUTE);
  expect(world.get(2).amount).toBe(25n);
  expect(world.chains.readLog.mock.calls.map(([{ key }]) => Number(key))).toEqual([2, 2]);
});

test("the assets are read at first, when a new one is named, and each hour", async () => {
  const world = setUp();
  const assetsAfter = async (afterMs) => {
    await world.round(afterMs);
    return world.chains.check.mock.lastCall[0].assets;
  };
  const asset = `0x${"00".repeat(20)}`;
  world.see(1, { isOpen: true });
  expect(await assetsAfter(0)).toEqual([]);
  world.see(2);
  expect(await assetsAfter(MINUTE)).toBeUndefined();
  world.announce("held", 2);
  const later = [await assetsAfter(0), await assetsAfter(MINUTE), await assetsAfter(60 * MINUTE)];
  expect(later).toEqual([[asset], undefined, [asset]]);
});

test("checks that were planned while the clock was ahead are not postponed", async () => {
  const world = setUp();
  world.clock.jump(600 * MINUTE);
  world.see(1);
  await world.round();
  world.clock.jump(-600 * MINUTE);
  expect((await world.round()).checked).toEqual([1]);
});

describe("old deposits", () => {
  test("are looked up in the guard's history, and the others checked slowly", async () => {
    const world = setUp();
    for (const number of [1, 2, 3, 4, 5, 6]) {
      world.store(number);
      await world.clock.advance(1);
    }
    world.chains.pastPayments.mockImplementation(async function* () {
      yield [paymentOf(1), paymentOf(77)];
      yield [paymentOf(2), { ...paymentOf(3), logHash: word(666) }];
    });
    for (let pages = 0; pages < 3; pages++) expect((await world.round()).checked).toEqual([]);
    expect([1, 2, 3].map(world.stageOf)).toEqual(["paid", "paid", "unchecked"]);
    expect([(await world.round()).checked, (await world.round()).checked]).toEqual([[6, 5, 4], []]);
    for (const number of [4, 5, 6]) world.book.remove(hashOf(number));
    expect((await world.round(TRACKER_LIMITS.uncheckedPauseMs)).checked).toEqual([3]);
    expect(world.chains.pastPayments).toHaveBeenCalledOnce();
  });

  test("are checked after three failures of the search", async () => {
    const world = setUp();
    world.store(1);
    world.chains.pastPayments.mockReturnValue({ next: () => Promise.reject(new Error("pruned")) });
    for (let failures = 0; failures < 3; failures++)
      await expect(world.round()).rejects.toThrow("pruned");
    expect((await world.round()).checked).toEqual([1]);
  });

  test("do not wait for a long history", async () => {
    const world = setUp();
    world.store(1);
    world.chains.pastPayments.mockReturnValue({ next: async () => ({ value: [], done: false }) });
    for (let pages = 0; pages < 11; pages++) expect((await world.round()).checked).toEqual([]);
    expect((await world.round()).checked).toEqual([1]);
  });
});

// The tracker on the voter's real state file, with a scripted consumer.
// test/integration/deposit-tracking.test.ts covers real chains.
import { SILENT } from "@quorate/ports";
import { scratchFile, SimClock } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { ObserverState } from "../state.ts";
import { DepositBook } from "./deposit-book.ts";
import { Inbox } from "./inbox.ts";
import { Tracker } from "./tracker.ts";
import { withPayment } from "./transitions.ts";

const MINUTE = 60_000;
const hashOf = (number) => `0x${number.toString(16).padStart(64, "0")}`;

function setUp() {
  const clock = new SimClock();
  const stateFile = scratchFile("observer.db");
  const book = new DepositBook(scratchFile("observer.deposits.db"), "a route");
  let state = new ObserverState(stateFile, 0);
  state.followStartBlock(SILENT);
  onTestFinished(() => (book.close(), state.close()));
  const consumer = { stage: "payable" };
  const tracker = new Tracker({
    book,
    clock,
    inbox: new Inbox(),
    voterState: () => state,
    signature: "Deposited(address indexed to, uint256 amount)",
    chains: {
      checksAtOnce: 16,
      check: async ({ deposits }) => ({ findings: deposits.map(() => consumer), assets: [] }),
      readLog: async () => null,
      pastPayments: async function* () {},
    },
  });
  return {
    consumer,
    book,
    state: () => state,
    stageOf: (number) => book.get(hashOf(number))?.stage,
    /** Stores a deposit whose voting has finished. */
    store: (number) => {
      const hash = hashOf(number);
      const event = { key: hash, hash, transactionHash: hash, block: 10, attempt: 1 };
      state.storeVerified(hash, [{ ...event, seenMs: clock.nowMs(), isOpen: false }], []);
    },
    restartVoter: (startBlock) => {
      state.close();
      state = new ObserverState(stateFile, startBlock);
      state.followStartBlock(SILENT);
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

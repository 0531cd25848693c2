import { SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { BridgeBoard } from "./bridge-board.ts";

const reportOf = (name) => ({ id: name, name, unpaid: [], payableSince: null, failingSince: null });
const depositOf = (key, seenMs) => ({ key, seenAt: new Date(seenMs).toISOString() });

test("a search merges the bridges, and names one whose observer does not answer", async () => {
  const clock = new SimClock();
  const board = new BridgeBoard(clock);
  const answer = async (name, deposits) => {
    const bridge = reportOf(name);
    const [{ id }] = await board.exchange({ bridge, answers: [] });
    if (deposits !== null) void board.exchange({ bridge, answers: [{ id, deposits }] });
  };
  void answer("dollars", [depositOf("0xd2", 4), depositOf("0xd1", 1)]);
  void answer("euros", [depositOf("0xe1", 3)]);
  void answer("yen", null);
  const found = board.search({ limit: 2 });
  await clock.advance(3_000);
  const deposits = [{ key: "0xd2" }, { key: "0xe1" }];
  expect(await found).toMatchObject({ deposits, next: "3:0xe1", unanswered: ["yen"] });
});

test("a silent observer's figures are marked, raise no alarm, and are forgotten", async () => {
  const clock = new SimClock();
  const board = new BridgeBoard(clock);
  const payableSince = new Date(clock.nowMs() - 300_000).toISOString();
  const held = board.exchange({ bridge: { ...reportOf("dollars"), payableSince }, answers: [] });
  expect(board.view()).toMatchObject([{ isLate: true, silentSince: null }]);
  await clock.advance(36_000);
  expect(await held).toEqual([]);
  expect(board.view()).toMatchObject([{ isLate: false, silentSince: expect.any(String) }]);
  await clock.advance(3_600_000);
  expect(board.view()).toEqual([]);
});

test("a node that stops holds no report", async () => {
  const board = new BridgeBoard(new SimClock());
  const held = board.exchange({ bridge: reportOf("dollars"), answers: [] });
  board.close();
  expect(await held).toEqual([]);
});

import { describe, expect, test } from "vitest";
import { slipOfAllowance, slipOfDelay } from "./owner.ts";
import { omissionIn } from "./omission.ts";
import { isPauseShown } from "./pause.ts";
import { safeStartBlocks } from "./start-block.ts";
import { oldClaimsAmong, repeatableClaimsAmong } from "./theft.ts";

describe("a pause", () => {
  const view = (state, block, more = {}) => ({
    state,
    block,
    wasTried: false,
    isStill: false,
    ...more,
  });
  const paused = view("paused", 9);
  const tried = { wasTried: true };
  const still = { isStill: true };

  test.each([
    ["all show it", [paused, paused], true],
    ["none shows it", [view("unreadable", -1, still)], false],
    ["the other has failed only just", [paused, view("unreadable", -1)], false],
    ["the other is dead", [paused, view("unreadable", -1, still)], true],
    ["the other is behind, and untried", [paused, view("paying", 5, still)], false],
    ["the other follows the chain", [paused, view("paying", 5, tried)], false],
    ["the other is stalled", [paused, view("paying", 5, { ...tried, ...still })], true],
    ["a majority is ahead", [paused, paused, view("paying", 9)], true],
    ["a majority may be stalled in an earlier one", [paused, paused, view("paying", 10)], false],
    ["a majority overrules a liar", [paused, paused, view("paying", 10, tried)], true],
  ])("if %s", (_, views, isShown) => expect(isPauseShown(views)).toBe(isShown));
});

describe("an old claim", () => {
  const paid = { kind: "paid" };
  const resumed = { kind: "resumed" };
  const movedTo = (recorder) => ({ kind: "moved", recorder });

  test.each([
    ["invented", "before a move", [paid, movedTo("B")], true],
    ["invented", "after a move", [movedTo("B"), paid, resumed], false],
    ["invented", "before a resumption alone", [paid, resumed], false],
    ["invented", "before a move to the same recorder", [paid, movedTo("A"), resumed], false],
    ["invented", "between two moves to one recorder", [movedTo("B"), paid, movedTo("B")], false],
    ["invented", "before a move there and back", [paid, movedTo("B"), movedTo("A")], false],
    ["missing", "before a resumption", [paid, resumed], true],
    ["missing", "after a resumption", [resumed, paid], false],
  ])("%s %s", (verdict, _, events, isOld) =>
    expect(oldClaimsAmong(events, "A")(paid, verdict)).toBe(isOld),
  );

  test("is never a hold", () => {
    const held = { kind: "held" };
    expect(oldClaimsAmong([held, resumed], "A")(held, "missing")).toBe(false);
  });

  test("can be repeated until the guard has another recorder", () => {
    const [held, payment] = ["held", "paid"].map((kind) => ({ kind, logHash: 1 }));
    const other = { kind: "held", logHash: 2 };
    const events = [held, other, payment, { kind: "unspent" }];
    expect(repeatableClaimsAmong([...events, movedTo("A")], "A")).toEqual([payment, other]);
    expect(repeatableClaimsAmong([...events, movedTo("B"), { ...other }], "A")).toEqual([other]);
  });
});

test.each([
  ["owned paid", {}, null],
  ["", {}, "deployment"],
  ["paid owned", {}, "deployment"],
  ["owned paused", {}, "resumption"],
  ["owned paused resumed", {}, null],
  ["owned paid", { isPaused: true }, "pause"],
  ["owned paused resumed", { isPaused: true }, "pause"],
  ["owned paused", { isPaused: true, pausedAt: 8, resumedAt: 9 }, "pause"],
  ["owned paused resumed paused", { isPaused: true, pausedAt: 9, resumedAt: 9 }, null],
  ["paid", { isFromDeployment: false }, null],
  ["owned", { isFromDeployment: false }, null],
  ["", { isFromDeployment: false }, "any event"],
])("the events [%s], with %j, lack: %s", (kinds, given, lacking) => {
  const events = (kinds.match(/\w+/g) ?? []).map((kind) => ({ kind }));
  const all = { events, isFromDeployment: true, pausedAt: null, resumedAt: 0, ...given };
  expect(omissionIn(all, all)).toEqual(lacking && expect.stringContaining(lacking));
});

test("the start block passes only deposits that are paid with their own hash", async () => {
  const logs = Array.from({ length: 20 }, (_, i) => ({ key: i, hash: "own", block: 100 + i }));
  const pages = async function* () {
    yield { through: 99, logs: [] };
    yield { through: 150, logs };
    yield { through: 160, logs: [] };
  };
  const blocksIf = (paid) =>
    Array.fromAsync(safeStartBlocks(pages(), async (key) => (key in paid ? paid[key] : "own")));
  expect(await blocksIf({})).toEqual([151, 161]);
  expect(await blocksIf({ 10: null, 11: null, 19: null })).toEqual([110]);
  expect(await blocksIf({ 3: "forged", 10: null })).toEqual([103]);
});

test("a change by a factor of a thousand looks like a slip", () => {
  const of = (capacity, refillSeconds = 86_400) => ({ capacity, refillSeconds });
  const before = of(1_000_000n);
  const slipOf = (next) => slipOfAllowance(next, before, 6);
  expect([of(1_001n), of(0n), of(999_999_999n)].map(slipOf)).toEqual([null, null, null]);
  expect(slipOf(of(1_000n))).toMatch(/cuts the capacity/);
  expect(slipOf(of(1_000_000_000n))).toMatch(/raises the capacity/);
  expect(slipOf(of(1_000_000n, 24))).toMatch(/raises the refill/);
  expect(slipOfAllowance(of(50_000n), undefined, 6)).toMatch(/a tenth of one token/);
  expect(slipOfAllowance(of(1n), undefined, null)).toBeNull();
  expect([slipOfDelay(24, 86_400), slipOfDelay(3_600, 86_400)]).toEqual([expect.any(String), null]);
});

import { expect, test } from "vitest";
import { judge } from "./judge.ts";
import { isRaise, paymentsToUnspend } from "./owner.ts";
import { stageOf } from "./stage.ts";
import { paymentsAmong, verdictOn } from "./verdict.ts";

const HOLD = { kind: "held", untilMs: 5, isMatured: false };

test.each([
  [{ kind: "open" }, {}, "open"],
  [{ kind: "open" }, { isExcluded: true, isPaused: true }, "excluded"],
  [{ kind: "paid" }, { isExcluded: true, isPaused: true }, "paid"],
  [{ kind: "displaced" }, { isPaused: true }, "displaced"],
  [HOLD, {}, "held"],
  [{ ...HOLD, isMatured: true }, {}, "matured"],
  [{ ...HOLD, isMatured: true }, { isPaused: true }, "paused"],
])("a log that is %j, with %j, has the stage %s", (spending, log, kind) => {
  expect(stageOf(spending, log).kind).toBe(kind);
});

test.each([
  [1, "0xb", 7, "true"],
  [1, "0xb", 6, "replayed"],
  [0, "0xb", 6, "displacing"],
  [2, "0xb", 7, "invented"],
])("ordinal %i with the hash %s in block %i is %s", (ordinal, logHash, block, verdict) => {
  expect(verdictOn({ ordinal, logHash }, { block, logHashes: ["0xa", "0xb"] }, 7)).toBe(verdict);
});

test("a move ends only the payments that it unspends", () => {
  const event = (kind, key) => ({ kind, key, logHash: key });
  const before = [event("paid", "a"), event("paid", "b"), event("held", "c")];
  const move = [event("unspent", "a"), event("moved")];
  expect(paymentsAmong([...before, ...move, event("held", "d")])).toEqual([event("paid", "b")]);
});

test("a move unspends only the KEY of a payment that displaces a true log", () => {
  const verdicts = ["true", "displacing", "invented", "replayed", "missing", "unverified"];
  const claims = ["paid", "held"].flatMap((kind) =>
    verdicts.map((verdict) => ({ kind, verdict, key: kind, logHash: verdict })),
  );
  expect(paymentsToUnspend(claims)).toEqual([{ key: "paid", logHash: "displacing" }]);
});

test.each([
  [10n, 100, false],
  [5n, 50, false],
  [5n, 49, true],
  [11n, 1_000, true],
])("%d in %i s, after 10 in 100 s, is a raise: %s", (capacity, refillSeconds, expected) => {
  expect(isRaise({ capacity, refillSeconds }, { capacity: 10n, refillSeconds: 100 })).toBe(
    expected,
  );
});

const MINUTE = 60_000;

// All times are in minutes since the claim's block.
test.each([
  ["held", { now: 720, inVain: 15 }, "overdue"],
  ["held", { now: 719, inVain: 719 }, "unverified"],
  ["held", { now: 800, inVain: 14.9 }, "unverified"],
  ["held", { now: 720, inVain: 15, isSourceUp: false }, "overdue"],
  ["held", { now: 1_425, inVain: 1 }, "overdue"],
  ["held", { now: 1_425, inVain: 0.9 }, "unverified"],
  ["held", { now: 1_424, inVain: 1 }, "unverified"],
  ["held", { now: 1_440, inVain: 1 }, "unverified"],
  ["held", { now: 9_000, seen: 8_000, inVain: 15 }, "overdue"],
  ["held", { delay: 20, now: 10, inVain: 5 }, "overdue"],
  ["held", { delay: 20, now: 10, inVain: 4.9 }, "unverified"],
  ["paid", { now: 720, inVain: 15 }, "overdue"],
  ["paid", { now: 719, inVain: 719 }, "unverified"],
  ["paid", { now: 1_430, inVain: 14.9 }, "unverified"],
  ["paid", { now: 720, inVain: 15, isSourceUp: false }, "unverified"],
  ["paid", { now: 9_000, seen: 1_440, inVain: 15 }, "overdue"],
  ["paid", { now: 9_000, seen: 1_441, inVain: 999 }, "unverified"],
  ["paid", { now: 720, inVain: 15, resumedAt: 1 }, "void"],
])("a claim that is %s and unknown to the source, with %j, is %s", (kind, given, expected) => {
  const { delay = 1_440, now, seen = 0, inVain, resumedAt = 0, isSourceUp = true } = given;
  const standing = { kind, atMs: 0, sinceMs: 0, untilMs: delay * MINUTE };
  const judgement = judge({ kind: "unknown", why: "" }, standing, {
    nowMs: now * MINUTE,
    resumedAtMs: resumedAt * MINUTE,
    delayMs: delay * MINUTE,
    marginMs: 0,
    seenMs: seen * MINUTE,
    inVainMs: inVain * MINUTE,
    isSourceUp,
  });
  expect(judgement.kind).toBe(expected);
});

import { expect, test } from "vitest";
import { judge } from "./judge.ts";
import { isRaise, paymentsToUnspend } from "./owner.ts";
import { stageOf } from "./stage.ts";
import { paymentsAmong, verdictOn } from "./verdict.ts";

const SPENT = { state: "spent" };
const OTHER_MESSAGE = { state: "spent", isAttested: false };

// A row lists every fact that may be read, so a needless request fails it.
test.each([
  [{ state: "open", isPaused: false, isRecorded: false }, "unrecorded"],
  [{ state: "open", isPaused: false, isRecorded: true }, "recorded"],
  [{ state: "open", isExcluded: true }, "excluded"],
  [{ state: "paid", isExcluded: true }, "paid"],
  [{ state: "displaced" }, "displaced"],
  [{ state: "held", isPaused: false }, "held"],
  [{ state: "matured", isPaused: false }, "matured"],
  [{ state: "matured", isPaused: true }, "paused"],
  [{ state: "silent" }, "untracked"],
  [{ ...SPENT, isAttested: null, hasOnlyOtherRecords: false }, "paid"],
  [{ ...SPENT, isAttested: null, hasOnlyOtherRecords: true }, "displaced"],
  [{ ...SPENT, isAttested: true }, "paid"],
  [OTHER_MESSAGE, "displaced"],
  [{ ...OTHER_MESSAGE, isRepeatable: true, isRecorded: false }, "displaced"],
  [{ ...OTHER_MESSAGE, isRepeatable: true, isRecorded: true }, "recorded"],
])("a deposit with the facts %j has the stage %s", (known, stage) => {
  const facts = { isExcluded: false, isRepeatable: false, ...known };
  expect(stageOf(facts)).toBe(stage);
  for (const name of ["isPaused", "isRecorded", "isAttested", "hasOnlyOtherRecords"])
    if (name in known) expect(stageOf({ ...facts, [name]: undefined })).toEqual({ needs: name });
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

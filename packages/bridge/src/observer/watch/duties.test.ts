import { describe, expect, test } from "vitest";
import { WATCH_LIMITS } from "../limits.ts";
import { dutiesOnChain, dutiesOnEvents, dutyToBeCurrent, problemOf } from "./duties.ts";
import { fitnessOf, idleState } from "./watch-state.ts";

const { lapseMs, behindMsMax, newestAgeMsMax } = WATCH_LIMITS;
const NOW = 10 * behindMsMax;
const FOLLOWER = { silentMs: 0, lagSeconds: 0, hasCaughtUp: true, oldestLeadMs: null, hiddenMs: 0 };
const STALLS = { isCurrent: true, isDisputed: false, isQuorumStalled: false };

const readersWith = (changes) => ({
  problems: { checks: () => [] },
  clock: { nowMs: () => NOW },
  follower: { ...FOLLOWER, ...changes },
  stalls: { ...STALLS, ...changes },
});

/** The reasons of the lapses, followed by "blind" if the watch might miss a theft. */
function verdictOn(duties) {
  const { lapses, isBlind } = fitnessOf(duties, []);
  return [...lapses.map(({ reason }) => reason), ...(isBlind ? ["blind"] : [])];
}

test.each([
  ["source", { silentMs: lapseMs - 1, lagSeconds: 119 }, []],
  ["source", { silentMs: lapseMs }, ["source", "blind"]],
  ["source", { hasCaughtUp: false }, ["behind"]],
  ["source", { lagSeconds: 86_400 }, ["behind"]],
  ["destination", { lagSeconds: behindMsMax / 1_000 - 1 }, ["behind"]],
  ["destination", { lagSeconds: behindMsMax / 1_000 }, ["behind", "blind"]],
  ["destination", { isCurrent: false }, ["destination", "blind"]],
  ["destination", { isCurrent: false, isDisputed: true }, ["destination"]],
])("reading the %s with %j gives %j", (chain, changes, verdict) => {
  expect(verdictOn(dutiesOnChain(chain, readersWith(changes)))).toEqual(verdict);
});

test.each([
  [{}, []],
  [{ oldestLeadMs: NOW - lapseMs + 1 }, []],
  [{ oldestLeadMs: NOW - lapseMs }, ["behind"]],
  [{ hiddenMs: behindMsMax }, ["behind", "blind"]],
])("the guard's events with %j give %j", (changes, verdict) => {
  expect(verdictOn(dutiesOnEvents(readersWith(changes)))).toEqual(verdict);
});

test.each([
  [newestAgeMsMax - 1, {}, []],
  [newestAgeMsMax, {}, ["destination", "blind"]],
  [newestAgeMsMax, { isQuiet: true }, []],
  [lapseMs - 1, { isPassed: true }, []],
  [lapseMs, { isPassed: true, isQuiet: true }, ["destination", "blind"]],
  [lapseMs, { isQuorumStalled: true, isDisputed: true }, ["destination"]],
])("a read of a block that is %i ms old, with %j, gives %j", (ms, changes, verdict) => {
  const { isPassed = false, isQuiet = false } = changes;
  const duty = dutyToBeCurrent({ ms, isPassed }, isQuiet, { ...STALLS, ...changes });
  expect(verdictOn([duty])).toEqual(verdict);
});

describe("a watch's state", () => {
  test("has each reason once, the most serious first, and is blind if any duty is", () => {
    const dutyOf = (reason, detail, blindAfterMs) => ({
      reason,
      detail,
      lateMs: NOW,
      blindAfterMs,
    });
    const duties = [dutyOf("behind", "a", 0), dutyOf("behind", "b"), dutyOf("source", "c")];
    const { lapses, isBlind } = fitnessOf(duties, [{ reason: "funds", detail: "d" }]);
    expect([lapses.map(({ detail }) => detail), isBlind]).toEqual([["c", "a", "d"], true]);
  });

  test.each([
    ["stopped", 0, true],
    ["behind", lapseMs - 1, false],
    ["behind", lapseMs, true],
  ])("is %s for %i ms before the guard is read, and blind: %s", (reason, idleMs, isBlind) => {
    expect(idleState({ reason }, idleMs, null)).toMatchObject({
      lapses: [{ reason }],
      isBlind,
      refuted: { count: 0, first: [] },
      announcements: [],
    });
  });

  test("quotes only the named check, and only while it fails", () => {
    const checks = () => [
      { name: "heads", ok: true, detail: "works" },
      { name: "reading", ok: false, detail: "it is down" },
    ];
    const problems = ["heads", "reading"].map((name) => problemOf({ checks }, name));
    expect(problems).toEqual([undefined, "it is down"]);
  });
});

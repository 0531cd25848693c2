import { expect, test } from "vitest";
import { compareWithSource, isClean, obstacleToResume } from "./compare-with-source.ts";

const recent = (verdict) => ({ verdict, isOld: false, isSettled: false });
const old = (verdict, isSettled = false) => ({ verdict, isOld: true, isSettled });

test.each([
  ["only true payments", [], null, true, null],
  ["omitted events", [], "an event is missing", false, "incomplete"],
  ["an unverified payment", [recent("unverified")], null, false, "unverified"],
  ["a forgery", [recent("unverified"), recent("invented")], null, false, "forged"],
  ["an old forgery", [old("invented")], null, true, null],
  ["a deposit that is still displaced", [old("displacing")], null, false, null],
  ["a displaced deposit that is settled", [old("displacing", true)], null, true, null],
])(
  "the check's and the resumption's verdicts on %s",
  (_, findings, incomplete, clean, obstacle) => {
    const comparison = { findings, incomplete };
    expect([isClean(comparison), obstacleToResume(comparison)]).toEqual([clean, obstacle]);
  },
);

test("a comparison that fails has already reported the search's warnings", async () => {
  const held = { kind: "held", logHash: "0x01", at: { block: 6 } };
  const history = {
    listingProblems: ["an endpoint omits logs"],
    events: () => [{ from: 5, found: [held] }],
    guard: { holdOf: () => Promise.reject(new Error("the endpoint is down")) },
  };
  const guard = { history, status: { isPaused: true } };
  const warnings = [];
  const reporter = { onProgress: () => {}, onWarning: (text) => warnings.push(text) };
  const comparison = compareWithSource(guard, {}, { fromBlock: 1, stall: null }, reporter);
  await expect(comparison).rejects.toThrow("the endpoint is down");
  expect(warnings).toEqual([
    expect.stringContaining("events before block 5 are not searched"),
    "an endpoint omits logs",
    expect.stringContaining("present pause is not listed"),
  ]);
});

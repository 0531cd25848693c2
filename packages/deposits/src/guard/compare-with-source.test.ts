import { expect, test } from "vitest";
import { isClean, obstacleToResume } from "./compare-with-source.ts";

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

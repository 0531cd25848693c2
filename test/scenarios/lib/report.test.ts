import { expect, test } from "vitest";
import { exitCodeOf, renderTotals, type ScenarioResult, toJson } from "./report.ts";

const result = (changes: Partial<ScenarioResult> = {}): ScenarioResult => ({
  group: "chaos",
  name: "one",
  ok: true,
  problems: [],
  notRun: [],
  seconds: 1,
  detail: { votes: 3 },
  ...changes,
});

const ok = result();
const failed = result({ ok: false, problems: ["it broke"] });
const notPlayed = result({ ok: false, notRun: ["no root"] });
const partly = result({ notRun: ["no Prometheus"] });

test.for<readonly [string, readonly ScenarioResult[], number]>([
  ["0 when every scenario is ok", [ok, ok], 0],
  ["1 when one failed", [ok, failed], 1],
  ["3 when one could not be played here", [ok, notPlayed], 3],
  ["3 when a part of one could not be played here", [partly, ok], 3],
  ["1 when one failed besides", [failed, notPlayed], 1],
  ["3 when nothing was played at all", [], 3],
])("the exit code is %s", ([, results, code]) => {
  expect(exitCodeOf(results)).toBe(code);
});

test("the document has each scenario, and says in its detail what was wrong or missing", () => {
  const common = { group: "chaos", name: "one", seconds: 1 };
  expect(toJson([ok, failed, partly])).toEqual({
    scenarios: [
      { ...common, ok: true, detail: { votes: 3 } },
      { ...common, ok: false, detail: { votes: 3, problems: ["it broke"] } },
      { ...common, ok: true, detail: { votes: 3, notRun: ["no Prometheus"] } },
    ],
  });
});

test("what was not played is not counted as ok", () => {
  expect(renderTotals([ok, failed, notPlayed, partly])).toMatch(
    /^2 of 4 scenarios ok, 1 failed \(one\), 1 not played \(one\), 1 in part only \(one\)/,
  );
});

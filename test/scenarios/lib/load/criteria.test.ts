import { expect, test } from "vitest";
import { judgeCriteria, type Measured } from "./criteria.ts";
import { planOf, type SpecifiedLoad } from "./plan.ts";

const votes = new Map([
  ["a/trustee-1", "1"],
  ["a/trustee-2", "1"],
]);
const figures = { duplicates: 0, recordedOnChain: 1 } as Measured["report"]["figures"];
const good: Measured = {
  latenciesMs: Array.from({ length: 200 }, (_, i) => i),
  behind: 0,
  planted: 2,
  caught: 2,
  honestBanned: 0,
  abortsMs: [40, 99],
  cast: votes,
  uptime: { looks: 30_000, down: 3, probes: 90_000, failed: 9 },
  report: { violations: [], figures, spoken: new Map([...votes, ["warm/trustee-1", "3"]]) },
};
const recorded = (spoken: ReadonlyMap<string, string>) => ({ report: { ...good.report, spoken } });

test("a run that meets every criterion passes", () => {
  expect(judgeCriteria(good).filter(({ passed }) => !passed)).toEqual([]);
});

test("a machine that is a hundred times slower passes too", () => {
  const slow = { latenciesMs: good.latenciesMs.map((ms) => 100 * ms), abortsMs: [4_000, 9_900] };
  expect(judgeCriteria({ ...good, ...slow }).filter(({ passed }) => !passed)).toEqual([]);
});

test.for<readonly [string, Partial<Measured>]>([
  ["the cluster keeps up", { behind: 31 }],
  ["all transactions reach consensus", { latenciesMs: [...good.latenciesMs, Infinity] }],
  ["all transactions reach consensus", { latenciesMs: [] }],
  ["zero Byzantine nodes go undetected", { caught: 1 }],
  ["zero Byzantine nodes go undetected", { honestBanned: 1 }],
  [
    "zero duplicate blockchain submissions",
    { report: { ...good.report, figures: { ...figures, duplicates: 1 } } },
  ],
  ["zero message loss", recorded(new Map([["a/trustee-1", "1"]]))],
  ["zero message loss", recorded(new Map([...votes, ["a/trustee-2", "2"]]))],
  ["zero message loss", { cast: new Map() }],
  ["all Byzantine transactions aborted", { abortsMs: [40, Infinity] }],
  ["99.99 % uptime", { uptime: { ...good.uptime, down: 4 } }],
])("%s fails, and nothing else, when that is not so", ([name, change]) => {
  const failed = judgeCriteria({ ...good, ...change }).filter(({ passed }) => !passed);
  expect(failed.map((one) => one.name)).toEqual([expect.stringContaining(name)]);
});

const SPECIFIED: SpecifiedLoad = {
  nodes: 10,
  threshold: 7,
  perSecond: 100,
  seconds: 3_600,
  byzantine: 3,
  nodesHere: 10,
  secondsHere: 60,
  share: 0.2,
};

test("what is asked for is what is played, also the full size", () => {
  const whole = { nodes: 10, seconds: 3_600 };
  const { factors } = planOf(SPECIFIED, whole);
  expect(Object.values(factors).map(([, , factor]) => factor)).toEqual([1, 1, 1, 1]);
});

test("the threshold keeps its share, and the Byzantine leave as many as it needs", () => {
  for (let nodes = 4; nodes <= 50; nodes++) {
    const plan = planOf(SPECIFIED, { nodes });
    expect(plan.threshold / nodes).toBeGreaterThanOrEqual(0.7);
    expect(plan.threshold / nodes).toBeLessThan(0.7 + 1 / nodes);
    expect(nodes - plan.byzantine).toBeGreaterThanOrEqual(plan.threshold);
  }
});

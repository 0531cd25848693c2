import { expect, test } from "vitest";
import { FAULT_KINDS } from "./faults/faults.ts";
import { BAD_PARTIES } from "./plan.ts";
import { reportText, SEEDS_FOR_ALL_FAULTS, sumUp } from "./report.ts";
import type { SeedAnswer } from "./tasks.ts";

const EVERYTHING = Object.fromEntries(FAULT_KINDS.map((kind) => [kind, 1]));

/** So many seeds in which everything happened, the first run twice. */
function reportOf(changes: Partial<SeedAnswer>, seeds: number = SEEDS_FOR_ALL_FAULTS) {
  const answers = Array.from({ length: seeds }, (_, seed) => ({
    seed,
    struck: EVERYTHING,
    byzantine: BAD_PARTIES,
    transactions: { confirmed: 1, aborted: 1 },
    isRepeatable: seed === 0 ? true : null,
    ...changes,
  }));
  return sumUp({ firstSeed: 0, seeds, mutant: null }, answers as SeedAnswer[], [], 1);
}

test("all is well when everything struck, everybody misbehaved, and a seed was the same twice", () => {
  expect(reportOf({})).toMatchObject({ ok: true, neverStruck: [], neverPlayed: [], ranTwice: 1 });
});

test("a Byzantine kind that was never played fails a long run, and no short one", () => {
  const byzantine = BAD_PARTIES.filter((kind) => kind !== "impostor");
  const report = reportOf({ byzantine });
  expect(report).toMatchObject({ ok: false, neverPlayed: ["impostor"] });
  expect(reportText(report)).toContain("Never played: impostor");
  expect(reportOf({ byzantine }, SEEDS_FOR_ALL_FAULTS - 1).ok).toBe(true);
});

test("a fault that never struck fails a long run", () => {
  const { "pg-cut": _, ...struck } = EVERYTHING;
  expect(reportOf({ struck })).toMatchObject({ ok: false, neverStruck: ["pg-cut"] });
});

test("nothing is said to repeat when no seed was run twice", () => {
  const report = reportOf({ isRepeatable: null }, 3);
  expect(report).toMatchObject({ ok: false, ranTwice: 0 });
  expect(reportText(report)).toContain("No seed was run twice");
});

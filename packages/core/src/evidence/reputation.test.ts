import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import {
  REPUTATION,
  type ReputationEvent,
  type ReputationState,
  reputationAfter,
  SPOTLESS,
  scoreAt,
} from "./reputation.ts";
import type { ViolationType } from "./violation.ts";
import { forAll } from "../testing/fixtures.ts";

const DAY_MS = 86_400_000;
const T0_MS = Date.parse("2026-01-01T00:00:00Z");

const times = fc.integer({ min: T0_MS, max: T0_MS + 400 * DAY_MS });
const opinions = fc.constantFrom<ViolationType>("MINORITY_VOTE", "SILENT_FAILURE");
const proofs = fc.constantFrom<ViolationType>("DOUBLE_VOTING", "INVALID_SIGNATURE");

function violationOf(types: fc.Arbitrary<ViolationType>): fc.Arbitrary<ReputationEvent> {
  return fc.record({ kind: fc.constant("violation" as const), type: types, atMs: times });
}

const opinionEvents: fc.Arbitrary<ReputationEvent> = fc.oneof(
  violationOf(opinions),
  fc.constant({ kind: "good-conduct" as const }),
);
const events = fc.oneof(
  { weight: 9, arbitrary: opinionEvents },
  { weight: 1, arbitrary: violationOf(proofs) },
);
const histories = fc.array(events, { maxLength: 60 });

const fold = (
  list: readonly ReputationEvent[],
  from: ReputationState = SPOTLESS,
): ReputationState => list.reduce(reputationAfter, from);

const silence = (atMs: number): ReputationEvent => ({
  kind: "violation",
  type: "SILENT_FAILURE",
  atMs,
});

describe("reputation, whatever happens", () => {
  test("the score is always from 0 to 1", async () => {
    await forAll(100, histories, times, (list, nowMs) => {
      const score = scoreAt(fold(list), nowMs);
      expect(score).toBeGreaterThanOrEqual(0);
      expect(score).toBeLessThanOrEqual(1);
    });
  });

  test("a proof is for ever: no time and no conduct brings the score back", async () => {
    await forAll(
      100,
      histories,
      violationOf(proofs),
      histories,
      times,
      (before, proof, after, ms) => {
        expect(scoreAt(fold([...before, proof, ...after]), ms + 10_000 * DAY_MS)).toBe(0);
      },
    );
  });

  test("no violation ever raises a score, at its time or later", async () => {
    const bad = fc.oneof(violationOf(opinions), violationOf(proofs));
    await forAll(100, histories, bad, fc.nat(400 * DAY_MS), (list, event, laterMs) => {
      const state = fold(list);
      const atMs = event.kind === "violation" ? event.atMs : T0_MS;
      const fromMs = Math.max(state.penaltyAtMs, atMs) + laterMs;
      const after = scoreAt(reputationAfter(state, event), fromMs);
      expect(after).toBeLessThanOrEqual(scoreAt(state, fromMs) + 1e-12);
    });
  });

  test("an opinion leaves a mark: of a score above 0 it takes something", async () => {
    await forAll(
      100,
      fc.array(opinionEvents, { maxLength: 20 }),
      violationOf(opinions),
      (list, e) => {
        const state = fold(list);
        const atMs = Math.max(state.penaltyAtMs, e.kind === "violation" ? e.atMs : 0);
        fc.pre(scoreAt(state, atMs) > 1e-6);
        expect(scoreAt(reputationAfter(state, e), atMs)).toBeLessThan(scoreAt(state, atMs));
      },
    );
  });

  test("with time alone a score only rises, and a long time makes it whole", async () => {
    await forAll(100, fc.array(opinionEvents), times, fc.nat(400 * DAY_MS), (list, ms, laterMs) => {
      const state = fold(list);
      expect(scoreAt(state, ms + laterMs)).toBeGreaterThanOrEqual(scoreAt(state, ms));
      expect(scoreAt(state, ms + 4_000 * DAY_MS)).toBeCloseTo(1, 6);
    });
  });

  test("good conduct never lowers a score", async () => {
    await forAll(100, histories, times, (list, ms) => {
      const state = fold(list);
      const after = reputationAfter(state, { kind: "good-conduct" });
      expect(scoreAt(after, ms)).toBeGreaterThanOrEqual(scoreAt(state, ms));
    });
  });

  test("batches, each from what is stored of the one before, give the same state as one by one", async () => {
    await forAll(100, histories, fc.array(fc.nat(60)), (list, cuts) => {
      const bounds = [...new Set(cuts)].sort((a, b) => a - b);
      let stored = SPOTLESS;
      let from = 0;
      for (const to of [...bounds, list.length]) {
        stored = JSON.parse(JSON.stringify(fold(list.slice(from, to), stored))) as ReputationState;
        from = Math.max(from, to);
      }
      expect(stored).toEqual(fold(list));
    });
  });
});

describe("reputation, in figures", () => {
  test("a minority vote halves the score, a silence takes a tenth, and 0 is the lowest", () => {
    const minority = { kind: "violation", type: "MINORITY_VOTE", atMs: T0_MS } as const;
    expect(scoreAt(fold([minority]), T0_MS)).toBeCloseTo(0.5, 12);
    expect(scoreAt(fold([silence(T0_MS), minority]), T0_MS)).toBeCloseTo(0.45, 12);
    expect(scoreAt(fold(Array.from({ length: 50 }, () => silence(T0_MS))), T0_MS)).toBe(0);
  });

  test("after any number of violations, one half-life later half a score is there", () => {
    const state = fold(Array.from({ length: 10_000 }, () => silence(T0_MS)));
    expect(scoreAt(state, T0_MS + REPUTATION.halfLifeMs)).toBeCloseTo(0.5, 12);
  });

  test("with silence in every tenth transaction a trustee ends below 0.3, with every twentieth it does not", () => {
    const longRun = (every: number): ReputationState => {
      let state = SPOTLESS;
      for (let i = 1; i <= 2_000; i++)
        state = reputationAfter(state, i % every === 0 ? silence(T0_MS) : { kind: "good-conduct" });
      return state;
    };
    expect(scoreAt(longRun(10), T0_MS)).toBeLessThan(0.3);
    expect(scoreAt(longRun(20), T0_MS)).toBeGreaterThan(0.3);
  });

  test("some 1,400 decided transactions make up for anything that is no proof", () => {
    const worst = fold(Array.from({ length: 20 }, () => silence(T0_MS)));
    const good = Array.from({ length: 1_400 }, () => ({ kind: "good-conduct" as const }));
    expect(fold(good, worst).penalty).toBe(0);
    expect(fold(good.slice(0, 1_300), worst).penalty).toBeGreaterThan(0);
  });

  const stillAbsent = (atMs: number): ReputationEvent => ({ kind: "still-absent", atMs });
  const day = (number: number): number => T0_MS + number * DAY_MS;
  const twice = [silence(day(0)), silence(day(0))];
  test.for([
    ["a new trustee has the full score", [], 0, 1],
    ["the penalty halves every 7 days", twice, 14, 0.95],
    ["a new absence adds to the decayed penalty", [...twice, silence(day(7))], 7, 0.8],
    ["a further silence adds nothing", [...twice, stillAbsent(day(0))], 0, 0.8],
    ["a further silence keeps the penalty at 0.1", [...twice, stillAbsent(day(14))], 14, 0.9],
    ["a further silence is not backdated", [...twice, stillAbsent(day(-7))], 0, 0.8],
    ["a good vote multiplies the penalty by 0.99", [...twice, { kind: "good-conduct" }], 0, 0.802],
  ] as const)("%s", ([, list, days, score]) => {
    expect(scoreAt(fold(list), day(days))).toBeCloseTo(score, 12);
  });

  test.for([-0.1, 1.1])("a stored penalty of %d is refused", (penalty) => {
    const proof = { kind: "violation", type: "DOUBLE_VOTING", atMs: T0_MS } as const;
    expect(() => reputationAfter({ ...SPOTLESS, penalty }, proof)).toThrow();
  });

  test("a penalty after a clean record decays from its own time", () => {
    const state = fold([silence(day(0))], { ...SPOTLESS, penaltyAtMs: day(7) });
    expect(scoreAt(state, day(7))).toBeCloseTo(0.95, 12);
  });

  test("an event that is dated before the last one counts as at the last one", () => {
    const inOrder = fold([silence(T0_MS + DAY_MS), silence(T0_MS + DAY_MS)]);
    expect(fold([silence(T0_MS + DAY_MS), silence(T0_MS)])).toEqual(inOrder);
  });
});

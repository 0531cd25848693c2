import { decide, emptySnapshot } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import { SimClock, testCluster, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { overriding } from "../../shared/util/port-overrides.ts";
import { tx } from "../../testing/fixtures.ts";
import { TestTracer } from "../../testing/test-tracer.ts";
import { VoteTurn } from "./vote-turn.ts";

const cluster = testCluster({ trustees: 3, threshold: 1 });
const one = vote(cluster, 0, "tx", 7);

/** The spans of a turn, under a clock that goes on by one each time it is looked at. */
function spansOf(work: (turn: VoteTurn) => void) {
  let ms = 100;
  const clock = overriding<Clock>(new SimClock(), { monotonicMs: () => ms++, nowMs: () => 0 });
  const parts = { tracer: new TestTracer(), clock, nodeId: one.vote.nodeId };
  const traced = { place: 0, vote: one, sinceMs: 90, parent: { id: "", end: () => {} } };
  work(new VoteTurn([traced], { startMs: 99, batch: 1 }, parts));
  return parts.tracer.spans;
}

const decided = (...end: Parameters<VoteTurn["ended"]>) =>
  spansOf((turn) => {
    const before = emptySnapshot(tx("tx"));
    const context = { ...cluster, bans: new Map(), onStep: turn.onStep };
    turn.decided(
      decide(before, { votes: [one], nowMs: 0, deadlinePassed: false }, context),
      before,
    );
    turn.ended(...end);
  });

test("each step of a decision begins where the one before ended, within the round trip", () => {
  const spans = decided("committed", 5n);
  expect(spans.map((s) => [s.name, s.startMs, s.endMs, s.knownAs])).toEqual([
    ["vote.store", 99, 105, undefined],
    ["vote.count", 100, 101, undefined],
    ["threshold.check", 101, 102, "threshold"],
    ["byzantine.check", 102, 103, undefined],
    ["vote.aggregate", 103, 104, undefined],
  ]);
  expect(spans[0]?.attributes["quorate.waited_ms"]).toBe(9);
});

test.each(["conflict", "unknown"] as const)(
  "a threshold that ends as %s is no parent",
  (outcome) => {
    expect(decided(outcome).filter((s) => s.knownAs !== undefined)).toEqual([]);
  },
);

test("a decision that throws leaves a failed span, and no steps that did not end", () => {
  const spans = spansOf((turn) => {
    turn.onStep("count");
    turn.ended("undecidable");
  });
  const attributes = { "quorate.outcome": "undecidable" };
  expect(spans).toMatchObject([{ name: "vote.store", failed: true, attributes }]);
});

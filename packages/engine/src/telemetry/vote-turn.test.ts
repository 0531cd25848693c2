import { type DecideStep, decide, emptySnapshot } from "@quorate/core";
import { nodeAt, testCluster, txIdOf, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { TestTracer } from "../testing/test-tracer.ts";
import { VoteTurn } from "./vote-turn.ts";

const cluster = testCluster({ trustees: 3, threshold: 1 });
const one = vote(cluster, 0, "tx", 7);
const before = emptySnapshot(txIdOf("tx"));
const PARENT = { id: "", end: () => {} };

/** A clock that goes on by one each time it is looked at. */
function turnOf(tracer: TestTracer): VoteTurn {
  let ms = 100;
  const clock = { monotonicMs: () => ms++, nowMs: () => 0 };
  return new VoteTurn(
    [{ place: 0, vote: one, sinceMs: 90, parent: PARENT }],
    { startMs: 99, batch: 1 },
    {
      tracer,
      clock: { ...clock, sleep: () => Promise.resolve(), schedule: () => () => {} },
      nodeId: nodeAt(cluster, 0).nodeId,
    },
  );
}

function decided(turn: VoteTurn) {
  return decide(
    before,
    { votes: [one], nowMs: 0, deadlinePassed: false },
    {
      set: cluster.set,
      bans: new Map(),
      verify: cluster.verify,
      onStep: turn.onStep,
    },
  );
}

test("each step of a decision begins where the one before ended, within the round trip", () => {
  const tracer = new TestTracer();
  const turn = turnOf(tracer);
  turn.decided(decided(turn), before);
  turn.ended("committed", 5n);
  expect(tracer.spans.map((s) => [s.name, s.startMs, s.endMs])).toEqual([
    ["vote.store", 99, 105],
    ["vote.count", 100, 101],
    ["threshold.check", 101, 102],
    ["byzantine.check", 102, 103],
    ["vote.aggregate", 103, 104],
  ]);
  expect(tracer.spans[0]?.attributes["quorate.waited_ms"]).toBe(9);
});

test.each([
  ["committed", ["threshold.check"]],
  ["conflict", []],
  ["unknown", []],
] as const)(
  "a decision that reaches the threshold and ends as %s has the known spans %j",
  (outcome, known) => {
    const tracer = new TestTracer();
    const turn = turnOf(tracer);
    turn.decided(decided(turn), before);
    turn.ended(outcome);
    expect(tracer.spans.filter((s) => s.knownAs !== undefined).map((s) => s.name)).toEqual(known);
  },
);

test("a decision that throws leaves a failed span, and no steps that did not end", () => {
  const tracer = new TestTracer();
  const turn = turnOf(tracer);
  turn.onStep("count" satisfies DecideStep);
  turn.ended("undecidable");
  expect(tracer.spans).toMatchObject([
    { name: "vote.store", failed: true, attributes: { "quorate.outcome": "undecidable" } },
  ]);
});

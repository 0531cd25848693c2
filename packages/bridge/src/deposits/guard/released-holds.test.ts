import { expect, test } from "vitest";
import { findReleasedHolds } from "./released-holds.ts";

/** Each hold is named after its number of approvals. The guard no longer holds "closed". */
const APPROVALS = { none: 0, one: 1, two: 2, three: 3, closed: 2 };
const guard = {
  history: {
    guard: {
      holdOf: async (name) => (name === "closed" ? null : { until: 100 }),
      approversOf: async (name) => Array.from({ length: APPROVALS[name] }),
    },
  },
};
const eventOf = (name, block) =>
  name === "move"
    ? { kind: "moved", at: { block } }
    : { kind: "held", logHash: name, at: { block } };

test.each([
  ["a hold with just enough approvals", 2, ["two"], ["two"]],
  ["no hold that still lacks approvals", 2, ["none", "one"], []],
  ["no hold that had enough approvals before", 2, ["three"], []],
  ["every hold between the two numbers", 1, ["none", "one", "two", "three"], ["one", "two"]],
  ["no hold that has ended", 2, ["closed"], []],
  ["no hold from before a move", 1, ["two", "move", "one"], ["one"]],
])("fewer than 3 required approvals release %s", async (_, required, names, logHashes) => {
  const searched = { events: names.map(eventOf), omission: null };
  const found = await findReleasedHolds(guard, searched, { required, before: 3 });
  expect(found).toEqual({ kind: "listed", logHashes });
});

test("an incomplete search does not show that no hold is released", async () => {
  const searched = { events: [], omission: "an event is missing" };
  const found = await findReleasedHolds(guard, searched, { required: 2, before: 3 });
  expect(found).toEqual({ kind: "incomplete" });
});

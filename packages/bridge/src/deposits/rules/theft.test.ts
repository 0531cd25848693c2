import { expect, test } from "vitest";
import { oldClaimsAmong, repeatableClaimsAmong } from "./theft.ts";

const paid = { kind: "paid", logHash: 1 };
const held = { kind: "held", logHash: 1 };
const otherHold = { kind: "held", logHash: 2 };
const resumed = { kind: "resumed" };
const movedTo = (recorder) => ({ kind: "moved", recorder });

test.each([
  ["invented", "before a move", [paid, movedTo("B")]],
  ["invented", "between two recorders", [movedTo("B"), paid, movedTo("A")]],
  ["missing", "before a resumption", [paid, resumed]],
  ["unverified", "before a resumption", [paid, resumed]],
  ["missing", "between two resumptions", [resumed, paid, resumed]],
])("a payment that is %s is old %s", (verdict, _, events) => {
  expect(oldClaimsAmong(events, "A")(paid, verdict)).toBe(true);
});

test.each([
  ["invented", "after a move", [movedTo("B"), paid, resumed]],
  ["invented", "before a resumption alone", [paid, resumed]],
  ["invented", "before a move to the same recorder", [paid, movedTo("A"), resumed]],
  ["invented", "between two moves to one recorder", [movedTo("B"), paid, movedTo("B")]],
  ["invented", "before a move there and back", [paid, movedTo("B"), movedTo("A")]],
  ["missing", "after a resumption", [resumed, paid]],
  ["missing", "if the guard was never resumed", [paid, otherHold]],
])("a payment that is %s is not old %s", (verdict, _, events) => {
  expect(oldClaimsAmong(events, "A")(paid, verdict)).toBe(false);
});

test.each([
  ["a resumption does not make a hold old", [held, resumed], "A", false],
  ["a move makes a hold old", [held, movedTo("B")], "A", true],
  ["an unknown first recorder differs from every later one", [held, movedTo("A")], null, true],
  ["an unknown recorder is the current one until a move", [held], null, false],
])("%s", (_, events, firstRecorder, isOld) => {
  expect(oldClaimsAmong(events, firstRecorder)(held, "missing")).toBe(isOld);
});

test.each([
  ["only a deposit's newest event is listed", [held, otherHold, paid], [paid, otherHold]],
  ["an undone payment can be repeated", [paid, { kind: "unspent" }, movedTo("A")], [paid]],
  ["another recorder ends what came before", [paid, movedTo("B"), otherHold], [otherHold]],
])("among repeatable payments and holds, %s", (_, events, repeatable) => {
  expect(repeatableClaimsAmong(events, "A")).toEqual(repeatable);
});

import { expect, test } from "vitest";
import { isPauseShown } from "./pause.ts";

const view = (state, block, more = {}) => ({
  state,
  block,
  wasTried: false,
  isStill: false,
  ...more,
});
const tried = { wasTried: true };
const still = { isStill: true };
const paused = view("paused", 9);
const dead = view("unreadable", -1, still);

test.each([
  ["all endpoints show it", [paused, paused]],
  ["the other is dead", [paused, dead]],
  ["the other is stalled, and was tried", [paused, view("paying", 5, { ...tried, ...still })]],
  ["a majority is not behind the other", [paused, paused, view("paying", 9)]],
  ["one of a majority is not behind the other", [view("paused", 1), paused, view("paying", 9)]],
  ["a majority overrules one that was tried", [paused, paused, view("paying", 10, tried)]],
])("a guard is reported as paused if %s", (_, views) => expect(isPauseShown(views)).toBe(true));

test.each([
  ["no endpoint shows it", [dead]],
  ["the other has only just failed", [paused, view("unreadable", -1)]],
  ["the other is behind, and untried", [paused, view("paying", 5, still)]],
  ["the other follows the chain", [paused, view("paying", 5, tried)]],
  ["only one of two others is dead", [paused, dead, view("paying", 5, tried)]],
  ["a majority may be stalled in an earlier pause", [paused, paused, view("paying", 10)]],
  ["one of a minority is ahead, and untried", [paused, paused, paused, dead, view("paying", 10)]],
])("a guard is not reported as paused if %s", (_, views) =>
  expect(isPauseShown(views)).toBe(false),
);

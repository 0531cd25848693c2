import { expect, test } from "vitest";
import { delayProblem } from "./delay.ts";

test.each([
  [50, null, /^null$/],
  [49, null, /at least 50m: the source is final after 15m/],
  [24 * 60, "OP Stack", /^null$/],
  [23 * 60, "OP Stack", /sequencer/],
  [24 * 60, "Arbitrum", /at least (2d|48h): .*Arbitrum/],
])("a delay of %i minutes, on the rollup %s", (minutes, rollup, problem) => {
  const times = { delayMs: 60_000 * minutes, finalityMs: 900_000, marginMs: 600_000, rollup };
  expect(String(delayProblem(times))).toMatch(problem);
});

import { expect, test } from "vitest";
import { CheckpointPace } from "./checkpoint-pace.ts";

/** Wants a checkpoint in each of these seconds. @returns the seconds in which one begins */
function begun(pace: CheckpointPace, from: number, to: number): number[] {
  const seconds = [];
  for (let second = from; second <= to; second++) {
    if (1_000 * second < pace.dueMs) continue;
    pace.take(1_000 * second);
    seconds.push(second);
  }
  return seconds;
}

test("four checkpoints begin at once, then one each 5 s, and a quiet time saves up only four", () => {
  const pace = new CheckpointPace();
  expect(begun(pace, 0, 20)).toEqual([0, 1, 2, 3, 5, 10, 15, 20]);
  expect(begun(pace, 1_000, 1_010)).toEqual([1_000, 1_001, 1_002, 1_003, 1_005, 1_010]);
});

test("checkpoints that were not due delay the next one by no more than 5 s", () => {
  const pace = new CheckpointPace();
  for (let second = 0; second <= 100; second++) pace.take(1_000 * second);
  expect(begun(pace, 101, 110)).toEqual([105, 110]);
});

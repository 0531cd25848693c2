import { expect, test } from "vitest";
import { LIMITS } from "../limits.ts";
import { faultBounds } from "./charter.ts";
import { type Committee, safeThreshold, thresholdAfter, thresholdDanger } from "./threshold.ts";

const of = (threshold: number, size: number): Committee => ({ size, threshold });
const SIZES = Array.from({ length: LIMITS.trusteesMax }, (_, i) => i + 1);

test("the default threshold is safe for every size, and one less is not", () => {
  for (const size of SIZES) {
    const threshold = safeThreshold(size);
    expect(thresholdDanger(of(threshold, size))).toBeNull();
    expect(thresholdDanger(of(threshold - 1, size))).not.toBeNull();
    expect(faultBounds(size, threshold).warnings).toEqual([]);
  }
});

test("the default after adding or removing a trustee is safe, whatever the threshold was", () => {
  for (const size of SIZES.slice(1))
    for (const threshold of SIZES.slice(0, size))
      for (const next of [size - 1, size + 1])
        expect(thresholdDanger(of(thresholdAfter(of(threshold, size), next), next))).toBeNull();
});

test.each([
  [of(3, 4), of(4, 5)],
  [of(4, 5), of(3, 4)],
  [of(9, 10), of(9, 11)],
  [of(9, 10), of(8, 9)],
  [of(4, 10), of(8, 11)],
])("%j becomes %j by default", (before, after) => {
  expect(thresholdAfter(before, after.size)).toBe(after.threshold);
});

test.each([
  [of(4, 10), of(4, 10), true],
  [of(4, 10), of(5, 10), true],
  [of(4, 10), of(4, 9), true],
  [of(4, 4), of(4, 4), true],
  [of(4, 10), of(4, 11), false],
  [of(4, 10), of(3, 7), false],
  [of(4, 4), of(5, 5), false],
  [of(4, 5), of(4, 4), false],
])("%j may become the unsafe %j only if that is no weaker: %s", (before, next, isAccepted) => {
  expect(thresholdDanger(next, before) === null).toBe(isAccepted);
});

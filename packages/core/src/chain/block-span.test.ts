import { expect, test } from "vitest";
import { BlockSpan } from "./block-span.ts";

/** Reads so often from a provider with a limit. @returns how many reads it refused */
function readFrom(span, limit, reads) {
  let refused = 0;
  for (let left = reads; left > 0; left--) {
    if (span.blocks <= limit) span.onServed(span.blocks, 0);
    else {
      span.onFailed(span.blocks);
      refused++;
    }
  }
  return refused;
}

test("a span doubles up to its maximum", () => {
  const span = new BlockSpan(10, 10_000);
  readFrom(span, Infinity, 10);
  expect(span.blocks).toBe(10_000);
});

test.each([1, 7, 10, 2_000])("a limit of %i blocks is found, and seldom tried again", (limit) => {
  const span = new BlockSpan(10_000);
  readFrom(span, limit, 400);
  expect(readFrom(span, limit, 400)).toBeLessThan(40);
  expect(span.blocks).toBeGreaterThan(0.8 * limit);
});

test("a failure at a width that was served before is not taken for a limit", () => {
  const span = new BlockSpan(1_000);
  span.onServed(1_000, 0);
  span.onFailed(2);
  readFrom(span, Infinity, 20);
  expect(span.blocks).toBeGreaterThan(100);
});

test("a list that may be cut is read again in fewer blocks, unless it is of one block", () => {
  const span = new BlockSpan(100);
  expect([span.onServed(100, 1_000), span.blocks]).toEqual([false, 45]);
  expect([span.onServed(1, 1_000), span.blocks]).toEqual([true, 1]);
});

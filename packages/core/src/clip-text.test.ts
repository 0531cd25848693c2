import { expect, test } from "vitest";
import { clipText } from "./clip-text.ts";

test.each([40, 64])("no limit leaves part of a number with %i digits", (digits) => {
  const hex = `0x${"ab".repeat(digits / 2)}`;
  const text = `fund ${hex}, then wait`;
  for (let max = 0; max <= text.length; max++) {
    const clipped = clipText(text, max);
    expect(clipped.length).toBeLessThanOrEqual(max);
    expect(clipped.match(/0\w*/)?.[0]).toBe(max < 5 + hex.length ? undefined : hex);
  }
});

test("a long run of data is cut, and not dropped", () => {
  expect(clipText(`0x${"a".repeat(200)}`, 100)).toBe(`0x${"a".repeat(98)}`);
});

import { expect, test } from "vitest";
import { linesOf } from "./coverage.ts";

const SOURCE = `import {
  a,
} from "a";
interface B {
  b: number;
}
/** Words. */
function f({ b }: B) {
  // Words.
  if (b) {
    a();
  }
  return b;
}
`;

test("only lines of code count, and a block that never ran is missed", () => {
  const whole = { startOffset: 0, endOffset: SOURCE.length, count: 1 };
  const block = { startOffset: SOURCE.indexOf("{\n    a"), endOffset: SOURCE.indexOf("return") };
  const functions = [{ ranges: [{ ...block, count: 0 }] }, { ranges: [whole] }];
  expect(linesOf(SOURCE, functions)).toEqual({ lines: 4, missed: [11] });
  expect(linesOf(SOURCE, [])).toEqual({ lines: 4, missed: [8, 10, 11, 13] });
});

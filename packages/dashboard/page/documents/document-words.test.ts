import { expect, it } from "vitest";
import { excessOf, visible } from "./document-words.ts";

it("spells out what the reader could not see", () => {
  expect(visible("a b\u00a0\u202e\tü ")).toBe(String.raw`a b\u{a0}\u{202e}\u{9}ü\u{20}`);
});

it("subtracts totals exactly", () => {
  const own = `${10n ** 30n}`;
  expect([1n, 0n, -1n].map((by) => excessOf(`${10n ** 30n + by}`, own))).toEqual(["+1", "0", "-1"]);
});

import { expect, test } from "vitest";
import { compareRuntimeCode } from "./runtime-code.ts";

const push32 = (value) => `7f${value.toString(16).padStart(64, "0")}`;
const metadataOf = (byte) => `a264697066735822${byte.repeat(34)}64736f6c634300081c0033`;
/** It has an immutable variable, a constant, and the metadata of a contract that it creates. */
const codeOf = ({
  immutable = 5,
  constant = 9,
  end = "00",
  hash = "11",
  tail = metadataOf(hash),
} = {}) => `0x6080${push32(immutable)}${push32(constant)}${end}${metadataOf(hash)}fe${tail}`;
const creation = `0x6001600155f3fe${codeOf({ immutable: 0 }).slice(2)}`;
const compare = (deployed) => compareRuntimeCode({ deployed, expected: codeOf(), creation });

test.each([
  ["the same build", {}],
  ["a build with other comments", { hash: "22" }],
  ["a build without the hash of its sources", { tail: "a164736f6c634300081c000a" }],
  ["a build without metadata", { tail: "" }],
])("%s has the same code", (_, change) => {
  expect(compare(codeOf(change))).toEqual([]);
});

test("another immutable value is named", () => {
  expect(compare(codeOf({ immutable: 6 }))).toEqual([{ found: 6n, expected: 5n }]);
});

test.each([
  ["another constant", codeOf({ constant: 8 })],
  ["another instruction in place of a zero", codeOf({ end: "ff" })],
  ["a further instruction", codeOf({ end: "00ff" })],
  ["only the beginning", codeOf().slice(0, 72)],
  ["no code", "0x"],
])("%s is other code", (_, deployed) => {
  expect(compare(deployed)).toBeNull();
});

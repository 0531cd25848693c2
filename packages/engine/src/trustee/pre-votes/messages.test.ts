import { bytesToHex, LIMITS } from "@quorate/core";
import { prng, testCluster } from "@quorate/testkit";
import { expect, test } from "vitest";
import { preVote } from "../../testing/exchange-world.ts";
import { decodeMessage, encodeMessage, lookUpMaxOf, PAGE_BYTES, sizeOf } from "./messages.ts";

const narrow = testCluster({ trustees: 4, threshold: 3 }).set;
const wide = testCluster({ trustees: 4, threshold: 3, valueBits: 256 }).set;
const header = { kind: "changes", series: 1, isLoaded: true, head: 9, forgotten: 2, answers: 0 };
const changes = (...preVotes) => ({ ...header, after: 3, through: 8, preVotes });
const held = { attempt: 64, correctedOn: 2, isReady: true, earlyVote: 5n, heldBy: ["node-002"] };

test("the encoding of version 1 never changes", () => {
  const messages = [
    changes(preVote("a", 258, held), preVote("b", null, { hasGivenUp: true, isConfirmed: true })),
    { kind: "fetch", series: 2 ** 48 - 1, id: 7, after: 2 ** 32 },
    { kind: "lookUp", series: 1, id: 7, names: ["a", "b:1"] },
  ];
  const expected = [
    `01 01 000000000001 01 000000000009 000000000002 000000000003 000000000008 000000000000 0002
     0161 02 40 02 08 0000000000000102 08 0000000000000005 01 08 6e6f64652d303032
     0162 05 01 00 00 00 00`,
    "01 02 ffffffffffff 000000000007 000100000000",
    "01 03 000000000001 000000000007 0002 0161 03 623a31",
  ];
  const encoded = messages.map(encodeMessage);
  expect(encoded.map((data) => bytesToHex(data))).toEqual(
    expected.map((hex) => hex.replaceAll(/\s/g, "")),
  );
  expect(encoded.map((data) => decodeMessage(data, narrow).value)).toEqual(messages);
});

test("a 256-bit value passes only in a 256-bit cluster", () => {
  for (const value of [2n ** 64n, LIMITS.wideValueMax, (7n << 192n) | (5n << 64n) | 3n]) {
    const message = changes(preVote("a", 0, { value, earlyVote: LIMITS.valueMax }));
    expect(decodeMessage(encodeMessage(message), wide).value).toEqual(message);
    expect(decodeMessage(encodeMessage(message), narrow).error).toMatch("wrong width");
  }
});

test.each([
  ["a name is invalid", changes(preVote("a", 1, { name: "a b" }))],
  ["a name is invalid", changes(preVote("a", 1, { name: "a".repeat(126) }))],
  ["a name is invalid", { kind: "lookUp", series: 1, id: 1, names: [""] }],
  ["an attempt is out of range", changes(preVote("a", 1, { attempt: 0 }))],
  ["an attempt is out of range", changes(preVote("a", 1, { attempt: 65 }))],
  ["an attempt is out of range", changes(preVote("a", 1, { correctedOn: 65 }))],
  ["a node id is invalid", changes(preVote("a", 1, { heldBy: ["\u001b[2J"] }))],
  ["it names too many dissenters", changes(preVote("a", 1, { heldBy: Array(101).fill("x") }))],
  ["its list is too long", changes(...Array(1_025).fill(preVote("a", 1)))],
  ["its numbers are out of order", { ...changes(), after: 9 }],
  ["its numbers are out of order", { ...changes(), through: 10 }],
  ["its numbers are out of order", { ...changes(), forgotten: 10 }],
  ["its series is 0", { ...changes(), series: 0 }],
])("a message is refused if %s", (problem, message) => {
  expect(decodeMessage(encodeMessage(message), narrow).error).toBe(problem);
});

test.each([
  [0, "its version is unknown"],
  [1, "its kind is unknown"],
  [8, "a flag is unknown"],
  [43, "a flag is unknown"],
  [46, "a value has the wrong width"],
])("a message is refused if byte %i is 9", (at, problem) => {
  const data = encodeMessage(changes(preVote("a", 1))).with(at, 9);
  expect(decodeMessage(data, narrow).error).toBe(problem);
});

test("only the charter's trustees are named as dissenters, each once", () => {
  const heldBy = ["node-003", "removed", "node-003", "node-001"];
  const { value } = decodeMessage(encodeMessage(changes(preVote("a", 1, { heldBy }))), narrow);
  expect(value.preVotes[0].heldBy).toEqual(["node-003", "node-001"]);
});

test("a message that is cut short or extended is refused, and a damaged one never throws", () => {
  const data = encodeMessage(changes(preVote("a", 258, held), preVote("b", 1)));
  for (let length = 0; length < data.length; length++)
    expect(decodeMessage(data.subarray(0, length), narrow).error).toBe("it is cut short");
  expect(decodeMessage(Uint8Array.of(...data, 0), narrow).error).toBe("bytes follow its end");
  const random = prng(1);
  for (let round = 0; round < 5_000; round++)
    decodeMessage(data.with(random.below(data.length), random.below(256)), wide);
});

test.each([1, 4, 100])("the answer to a look-up fits a page at %i trustees", (count) => {
  const heldBy = Array(count).fill("n".repeat(LIMITS.nodeIdCharsMax));
  const value = LIMITS.wideValueMax;
  const largest = preVote("q".repeat(125), 0, { value, earlyVote: value, heldBy });
  const bytes = encodeMessage(changes(largest)).length - encodeMessage(changes()).length;
  expect(sizeOf(largest)).toBe(bytes);
  expect(lookUpMaxOf({ trustees: heldBy }) * bytes).toBeLessThanOrEqual(PAGE_BYTES);
  expect(lookUpMaxOf({ trustees: heldBy })).toBeLessThanOrEqual(1_024);
});

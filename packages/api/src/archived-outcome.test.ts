import { expect, test } from "vitest";
import { formatArchivedOutcome, parseArchivedOutcome } from "./archived-outcome.ts";

const WIDEST = 2n ** 256n - 1n;

test.each([
  ["the contract holds 0 for it", { kind: "RECORDED", value: 0n }],
  [
    `the contract holds ${WIDEST} for it (as a hash: 0x${"f".repeat(64)})`,
    { kind: "RECORDED", value: WIDEST },
  ],
  ["etcd says that it was submitted with value 7", { kind: "SUBMIT", value: 7n }],
  ["etcd says that it was aborted: SPLIT_VOTE", { kind: "ABORT", reason: "SPLIT_VOTE" }],
])("an outcome is written and read in the words of release 0.1.0: %s", (text, outcome) => {
  expect(formatArchivedOutcome(outcome)).toBe(text);
  expect(parseArchivedOutcome(`tx-1 is archived; ${text}`)).toEqual(outcome);
});

test("a message without an outcome is not taken for an abort", () => {
  expect(parseArchivedOutcome("tx-1 was decided long ago and its votes are archived")).toBeNull();
});

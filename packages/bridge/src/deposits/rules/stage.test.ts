import { expect, test } from "vitest";
import { isAfterEnd, stageOf } from "./stage.ts";

const OPEN = { state: "open", isPaused: false };
const NO_ADAPTER = { state: "spent", isAttested: null };
const OTHER_MESSAGE = { state: "spent", isAttested: false };
const REPEATABLE = { ...OTHER_MESSAGE, isRepeatable: true };

// A row lists every fact that may be read, so a needless request fails it.
test.each([
  ["unrecorded", "until the recorder has its hash", { ...OPEN, isRecorded: false }],
  ["recorded", "once the recorder has its hash", { ...OPEN, isRecorded: true }],
  ["excluded", "if its block is not served", { state: "open", isExcluded: true }],
  ["paid", "if the guard says so, whatever its block", { state: "paid", isExcluded: true }],
  ["displaced", "if the guard says so", { state: "displaced" }],
  ["held", "during its timelock", { state: "held", isPaused: false }],
  ["matured", "after its timelock", { state: "matured", isPaused: false }],
  ["paused", "in a paused guard, even after its timelock", { state: "matured", isPaused: true }],
  ["untracked", "if the consumer does not tell", { state: "silent" }],
  [
    "paid",
    "if its key is spent, and it is recorded",
    { ...NO_ADAPTER, hasOnlyOtherRecords: false },
  ],
  ["displaced", "if only another hash is recorded", { ...NO_ADAPTER, hasOnlyOtherRecords: true }],
  ["paid", "if an adapter has attested it", { state: "spent", isAttested: true }],
  ["displaced", "if an adapter has attested another message", OTHER_MESSAGE],
  ["displaced", "until it is recorded, if keys can repeat", { ...REPEATABLE, isRecorded: false }],
  ["recorded", "despite another message, if keys can repeat", { ...REPEATABLE, isRecorded: true }],
])("a deposit is %s %s", (stage, _, known) => {
  const facts = { isExcluded: false, isRepeatable: false, ...known };
  expect(stageOf(facts)).toBe(stage);
  for (const name of ["isPaused", "isRecorded", "isAttested", "hasOnlyOtherRecords"])
    if (name in known) expect(stageOf({ ...facts, [name]: undefined })).toEqual({ needs: name });
});

test.each([
  ["the end block belongs to the route", 9, 9, false],
  ["the next block is after the end", 10, 9, true],
  ["a route without an end takes every block", 10, undefined, false],
])("%s", (_, block, endBlock, isAfter) => expect(isAfterEnd(block, endBlock)).toBe(isAfter));

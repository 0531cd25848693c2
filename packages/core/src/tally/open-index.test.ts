import { expect, test } from "vitest";
import { OPENED, TX } from "../testing/votes.ts";
import { indexChangeOf } from "./open-index.ts";
import { statusWrites } from "./tally.ts";

const unanimous = { ...OPENED, unanimous: true };
const [abort, submit] = [{ kind: "ABORT" }, { kind: "SUBMIT" }];

test.for([
  ["its first vote adds it", "COLLECTING", OPENED, null, true, "add"],
  ["a later vote leaves it", "COLLECTING", OPENED, null, false, null],
  ["a claim leaves it", "SUBMITTED", unanimous, submit, false, null],
  ["an abort adds it", "ABORTED_BYZANTINE", OPENED, abort, false, "add"],
  ["a unanimous confirmation removes it", "CONFIRMED", unanimous, null, false, "remove"],
  ["it stays while a vote is awaited", "CONFIRMED", OPENED, null, false, null],
  ["the deadline then removes it", "CONFIRMED", { ...OPENED, absent: [] }, null, false, "remove"],
  ["an unchanged record leaves it", "CONFIRMED", null, null, false, null],
])("an id in the open index: %s", ([, status, record, decision, opens, expected]) => {
  expect(indexChangeOf(statusWrites(TX, status, { record, decision }), opens)).toBe(expected);
});

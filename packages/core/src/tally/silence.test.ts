import { expect, test } from "vitest";
import { OPENED } from "../testing/votes.ts";
import { isExcusedSilence } from "./silence.ts";

// decide.test.ts has the examples of `judgeSilence`.

const record = { ...OPENED, excluded: ["t-4"] };

test.for([
  [
    "a trustee that was banned when the id opened is excused",
    "SILENT_FAILURE",
    "t-4",
    record,
    true,
  ],
  ["another trustee is not", "SILENT_FAILURE", "t-3", record, false],
  ["an offender without a name is not", "SILENT_FAILURE", null, record, false],
  ["no trustee is excused without a record", "SILENT_FAILURE", "t-4", null, false],
  ["only silence is excused", "DOUBLE_VOTING", "t-4", record, false],
])("rule 5: %s", ([, type, nodeId, of, isExcused]) => {
  expect(isExcusedSilence({ type, nodeId }, of)).toBe(isExcused);
});

import { expect, test } from "vitest";
import { BAN_REASONS, gradeOf, outweighs, VIOLATION_TYPES } from "./violation.ts";

test("R7: each violation has its grade, and only silence bans no trustee", () => {
  expect(VIOLATION_TYPES.map((type) => [type, gradeOf(type), BAN_REASONS.includes(type)])).toEqual([
    ["DOUBLE_VOTING", "PROOF", true],
    ["MINORITY_VOTE", "OPINION", true],
    ["INVALID_SIGNATURE", "PROOF", true],
    ["SILENT_FAILURE", "OPINION", false],
  ]);
});

test.for([
  ["OPINION", undefined, true],
  ["OPINION", "OPINION", false],
  ["OPINION", "PROOF", false],
  ["PROOF", undefined, true],
  ["PROOF", "OPINION", true],
  ["PROOF", "PROOF", false],
])("R7: whether a ban of grade %s replaces %s", ([grade, before, replaces]) => {
  expect(outweighs(grade, before)).toBe(replaces);
});

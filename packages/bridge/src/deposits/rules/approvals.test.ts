import { expect, test } from "vitest";
import { holdApprovalsOf } from "./approvals.ts";

test.each([
  ["a new hold lacks every guardian", [], ["a", "b", "c"]],
  ["a hold lacks the guardians that have not approved it", ["b"], ["a", "c"]],
  ["a hold with exactly enough approvals lacks none", ["c", "a"], []],
])("%s", (_, approvedBy, missing) => {
  const rule = { required: 2, guardians: ["a", "b", "c"] };
  expect(holdApprovalsOf(rule, approvedBy)).toEqual({ required: 2, approvedBy, missing });
});

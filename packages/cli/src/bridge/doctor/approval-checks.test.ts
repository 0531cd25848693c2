import { expect, test } from "vitest";
import { checkApprovalRule } from "./approval-checks.ts";

const rule = (required, guardians) => ({ required, guardians: Array(guardians).fill("0x") });
const FOUR = { ok: true, value: 4 };

test.each([
  ["a basic guard", null, FOUR, [/^warn .*basic guard.*withdraw, settle/]],
  ["a safe rule", rule(5, 6), FOUR, [/^ok /]],
  [
    "no more approvals than the threshold",
    rule(4, 6),
    FOUR,
    [/^warn .*owner run.*set-approvals 5/],
  ],
  ["too few guardians", rule(3, 4), FOUR, [/^warn .*add guardians, and then/]],
  ["no spare guardian", rule(5, 5), FOUR, [/^ok /, /^warn .*needs no node/]],
  ["a node that is down", rule(5, 6), { ok: false, problem: "down" }, [/^warn not checked/]],
])("doctor judges a guard's approvals: %s", (_, given, threshold, lines) => {
  const checks = checkApprovalRule(given, threshold);
  expect(checks.map(({ level, detail, advice }) => `${level} ${detail} ${advice}`)).toEqual(
    lines.map((line) => expect.stringMatching(line)),
  );
});

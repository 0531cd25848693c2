import { expect, test } from "vitest";
import { checkOwnerKey } from "./cluster-of-bridge.ts";

const OWNER = `0x${"0a".repeat(20)}`;
const guard = { owner: OWNER };
const OWNING = [{ name: "anna", address: OWNER }];
const OTHERS = [{ name: "anna", address: `0x${"0b".repeat(20)}` }];

test.each([
  ["strict", OWNING, [/^fail is the account of the trustee anna/]],
  [undefined, OWNING, [/^warn is the account of the trustee anna/]],
  ["strict", OTHERS, []],
  ["strict", undefined, [/^warn not checked: .*--cluster/]],
  [undefined, undefined, []],
])("the owner's check with checks %s and the trustees %j", (checks, trustees, expected) => {
  const found = checkOwnerKey({ checks, guard }, trustees);
  expect(found.map(({ level, detail }) => `${level} ${detail}`)).toEqual(
    expected.map((pattern) => expect.stringMatching(pattern)),
  );
});

test("a consumer without a guard has no owner to check", () => {
  expect(checkOwnerKey({ checks: "strict" }, undefined)).toEqual([]);
});

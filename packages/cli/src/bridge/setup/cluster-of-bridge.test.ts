import { expect, test } from "vitest";
import { checkOwnerKey } from "./cluster-of-bridge.ts";

const OWNER = `0x${"0a".repeat(20)}`;
const guard = { owner: OWNER };
const OWNING = [{ name: "anna", address: OWNER }];
const OTHERS = [{ name: "anna", address: `0x${"0b".repeat(20)}` }];

test.each([
  [OWNING, [/^fail is the account of the trustee anna/]],
  [OTHERS, []],
  [undefined, [/^warn not checked: .*--cluster/]],
])("the owner's check with the trustees %j", (trustees, expected) => {
  const found = checkOwnerKey({ guard }, trustees);
  expect(found.map(({ level, detail }) => `${level} ${detail}`)).toEqual(
    expected.map((pattern) => expect.stringMatching(pattern)),
  );
});

test("a consumer without a guard has no owner to check", () => {
  expect(checkOwnerKey({}, undefined)).toEqual([]);
});

import { expect, test } from "vitest";
import { isExposed, whyUnreadable } from "./is-exposed.ts";

test.each([
  { mode: 0o600, uid: 1000, ownUid: 1000, exposed: false },
  { mode: 0o640, uid: 1000, ownUid: 1000, exposed: true },
  { mode: 0o604, uid: 1000, ownUid: 1000, exposed: true },
  // As Kubernetes mounts it for a user that is not root.
  { mode: 0o440, uid: 0, ownUid: 1000, exposed: false },
  { mode: 0o460, uid: 0, ownUid: 1000, exposed: true },
  { mode: 0o444, uid: 0, ownUid: 1000, exposed: true },
  { mode: 0o440, uid: 0, ownUid: 0, exposed: true },
])("a file of $uid with mode $mode is exposed to user $ownUid: $exposed", (law) => {
  expect(isExposed(law, law.ownUid)).toBe(law.exposed);
});

test.each([
  ["ENOENT", /^does not exist$/],
  ["EISDIR", /^can't be read \(EISDIR\)$/],
  ["EACCES", /^can't be read \(EACCES\): this process runs as uid 4242\. .*chown 4242 /],
])("a file that fails with %s is explained", (code, said) => {
  expect(whyUnreadable(Object.assign(new Error("open"), { code }), 4_242)).toMatch(said);
});

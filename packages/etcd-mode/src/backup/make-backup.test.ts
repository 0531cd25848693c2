import { expect, test } from "vitest";
import { isSnapshotOf } from "./make-backup.ts";

test.each([
  ["an idle member", "1", 10n, true],
  ["a member that has taken writes since", "1", 11n, true],
  ["a stray that has kept the cluster id", "1", 9n, false],
  ["another cluster", "2", 11n, false],
])("the snapshot of %s", (_what, lineage, revisionAtLeast, isTaken) => {
  expect(isSnapshotOf({ id: "1", revision: 10n }, { lineage, revisionAtLeast })).toBe(isTaken);
});

import { expect, test } from "vitest";
import { Outbox } from "./outbox.ts";

const setOf = (revision) => ({
  revision,
  changes: [{ kind: "ledger", text: "" }],
});
const takeFrom = (outbox) =>
  outbox
    .take()
    .map(({ kind, config, revision, packed }) => [kind, config ?? revision ?? packed.revision]);

test.each([
  ["a configuration", (outbox) => outbox.addConfig("new"), true],
  ["a gap", (outbox) => outbox.skipThrough(3n), false],
  ["a change", (outbox) => outbox.addChanges(setOf(3n)), false],
])("%s is news until it is taken", (_, add, hasConfig) => {
  const outbox = new Outbox();
  add(outbox);
  expect([outbox.isEmpty, outbox.hasConfig]).toEqual([false, hasConfig]);
  expect([outbox.take().length, outbox.isEmpty, outbox.take()]).toEqual([1, true, []]);
});

test("the newest configuration comes first, and a gap replaces the changes before it", () => {
  const outbox = new Outbox();
  outbox.addConfig("old");
  outbox.addChanges(setOf(1n));
  outbox.skipThrough(2n);
  for (const revision of [3n, 4n]) outbox.addChanges(setOf(revision));
  outbox.addConfig("new");
  expect(takeFrom(outbox)).toEqual([
    ["config", "new"],
    ["gap", 2n],
    ["changes", 3n],
    ["changes", 4n],
  ]);
});

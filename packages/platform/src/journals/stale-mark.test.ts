import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SILENT } from "@quorate/core/ports";
import { expect, onTestFinished, test } from "vitest";
import { createStaleMark, readRefusal, staleMarkPathOf } from "./stale-mark.ts";

const FIRST = "first (first found at 1970-01-01T00:00:00.000Z)";

function stage(name = "outcomes.journal") {
  const home = mkdtempSync(join(tmpdir(), "quorate-stale-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const journal = join(home, name);
  const open = () => createStaleMark(journal, { clock: { nowMs: () => 0 }, logger: SILENT });
  return { open, journal, file: staleMarkPathOf(journal) };
}

test("the first proof outlasts a restart, until an operator removes the mark", () => {
  const { open, file } = stage();
  const mark = open();
  expect(mark.read()).toBe(null);
  mark.set("first");
  mark.set("second");
  expect([mark.read(), open().read()]).toEqual([FIRST, FIRST]);
  rmSync(file);
  expect(mark.read()).toBe(null);
});

test.each(["", "\0\0"])("a mark that a crash left as %j still counts", (content) => {
  const { open, file } = stage();
  writeFileSync(file, content);
  expect(open().read()).toContain("marks the journals as stale");
});

test("a mark that can't be written lasts as long as the process", () => {
  const mark = stage("missing/outcomes.journal").open();
  mark.set("first");
  expect(mark.read()).toBe(FIRST);
});

test("a second process forbids the next start, and a missing signature alone does not", () => {
  const { open, journal } = stage();
  open().set("a vote");
  expect(readRefusal(journal)).toBe(null);
  open().setRefused("a second process");
  expect(readRefusal(journal)).toMatch(/outcomes\.journal\.refused exists.*: a second process/);
});

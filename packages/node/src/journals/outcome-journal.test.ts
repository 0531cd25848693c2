import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import {
  outcomeJournalContract,
  testCluster,
  txIdOf,
  valueOf,
  scratchFile,
} from "@quorate/testkit";
import { beforeEach, expect, test, vi } from "vitest";
import { beginJournal, createOutcomeJournal } from "./outcome-journal.ts";

const { set } = testCluster({ trustees: 4, threshold: 3 });
const OWNER = { cluster: set.fingerprint };
const FIRST = `${set.fingerprint}\n`;

let path = "";
beforeEach(async () => {
  path = scratchFile("outcomes.journal");
  await beginJournal(path, OWNER);
});

outcomeJournalContract("file", () => createOutcomeJournal(path, OWNER));

test("is readable by its owner alone, and has an entry on disk when `put` resolves", async () => {
  const journal = createOutcomeJournal(path, OWNER);
  await journal.open();
  await journal.put([{ txId: txIdOf("a"), outcome: { kind: "abort", final: false } }]);
  expect(readFileSync(path, "utf8")).toBe(`${FIRST}a abort\n`);
  expect(statSync(path).mode & 0o077).toBe(0);
  await journal.close();
});

test.each([
  "a result 7\n",
  "a result 7 1 x\n",
  "a abort 1 1\n",
  "a abort x\n",
  "a aborted 1\n",
  "a gone gone\n",
  "a\n",
  "a b\n",
])("a damaged line is refused by its number: %j", async (line) => {
  writeFileSync(path, `${FIRST}b abort\n${line}`, { mode: 0o600 });
  await expect(createOutcomeJournal(path, OWNER).open()).rejects.toThrow(
    `${path} is damaged at line 3`,
  );
});

test("a last line that a crash tore is dropped: no signature followed from it", async () => {
  writeFileSync(path, `${FIRST}a abort\nb abo`, { mode: 0o600 });
  const journal = createOutcomeJournal(path, OWNER);
  await journal.open();
  expect(journal.get(txIdOf("b"))).toBeUndefined();
  await journal.close();
  expect(readFileSync(path, "utf8")).toBe(`${FIRST}a abort\n`);
});

test("what is not on disk lets nothing through, an empty `put` neither", async () => {
  const journal = createOutcomeJournal(path, OWNER);
  await expect(journal.put([])).rejects.toThrow("is not open");
});

test("a trustee that has lost it does not start as if it had signed nothing", async () => {
  const journal = createOutcomeJournal(path, OWNER);
  await journal.open();
  const outcome = { kind: "result", value: valueOf(7), epoch: set.epoch } as const;
  await journal.put([{ txId: txIdOf("a"), outcome }]);
  await journal.close();
  rmSync(path);
  await expect(createOutcomeJournal(path, OWNER).open()).rejects.toThrow("is missing or empty");
});

test("another cluster's is refused, and stays as it is", async () => {
  const other = testCluster({ trustees: 4, threshold: 4 }).set.fingerprint;
  writeFileSync(path, `${other}\na abort\n`);
  const opening = createOutcomeJournal(path, OWNER).open();
  await expect(opening).rejects.toThrow("is not of this cluster");
  await beginJournal(path, OWNER);
  expect(readFileSync(path, "utf8")).toBe(`${other}\na abort\n`);
});

test("after a full disk the next `put` makes the file whole, with what had failed", async () => {
  const journal = createOutcomeJournal(path, OWNER);
  await journal.open();
  await using file = await open(path, "a");
  using write = vi.spyOn(Object.getPrototypeOf(file) as typeof file, "appendFile");
  write.mockRejectedValueOnce(new Error("no space"));
  await file.write("a ab");
  const outcome = { kind: "abort", final: false } as const;
  await expect(journal.put([{ txId: txIdOf("a"), outcome }])).rejects.toThrow("no space");
  await journal.put([]);
  expect(readFileSync(path, "utf8")).toBe(`${FIRST}a abort\n`);
  await journal.close();
});

import { copyFileSync, statSync, writeFileSync } from "node:fs";
import { testCluster, txIdOf, valueOf, voteJournalContract, scratchFile } from "@quorate/testkit";
import { beforeEach, expect, test } from "vitest";
import { createVoteJournal } from "./vote-journal.ts";

const { set } = testCluster({ trustees: 4, threshold: 3 });
const OWNER = { cluster: set.fingerprint };

let path = "";
beforeEach(() => {
  path = scratchFile("votes.journal");
});

voteJournalContract("SQLite", () => createVoteJournal(path, OWNER));

test("the files that a crash leaves have what was appended, and only their owner reads them", async () => {
  const entry = { txId: txIdOf("a"), value: valueOf(7), epoch: set.epoch };
  const journal = createVoteJournal(path, OWNER);
  await journal.open();
  await journal.append([entry]);
  for (const end of ["", "-wal"]) {
    expect(statSync(path + end).mode & 0o077).toBe(0);
    copyFileSync(path + end, `${path}.crashed${end}`);
  }
  const crashed = createVoteJournal(`${path}.crashed`, OWNER);
  await crashed.open();
  expect(crashed.get(entry.txId)).toEqual(entry);
  await Promise.all([journal.close(), crashed.close()]);
});

test("a journal that is in use, another cluster's or damaged is refused, with what to do", async () => {
  const first = createVoteJournal(path, OWNER);
  await first.open();
  await expect(createVoteJournal(path, OWNER).open()).rejects.toThrow("Stop it first");
  await first.close();
  const other = createVoteJournal(path, { cluster: set.previous });
  await expect(other.open()).rejects.toThrow("another cluster");
  writeFileSync(path, "no database");
  await expect(createVoteJournal(path, OWNER).open()).rejects.toThrow("aside");
});

test("a journal that is missing or empty after an earlier run has gaps for ever", async () => {
  const hasGaps = async (file: string, hasRunBefore: boolean) => {
    const journal = createVoteJournal(file, OWNER, hasRunBefore);
    await journal.open();
    const found = journal.hasGaps;
    await journal.close();
    return found;
  };
  expect([await hasGaps(path, false), await hasGaps(path, true)]).toEqual([false, false]);
  writeFileSync(path, "");
  for (const file of [path, `${path}.missing`])
    expect([await hasGaps(file, true), await hasGaps(file, false)]).toEqual([true, true]);
});

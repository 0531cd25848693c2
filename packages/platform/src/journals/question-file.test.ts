import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { open as openHandle } from "node:fs/promises";
import { DatabaseSync } from "node:sqlite";
import { questionStoreContract, scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { createQuestionFile, verifyQuestionFile } from "./question-file.ts";

const OWNER = { cluster: "0x01" };
const QUESTION = {
  name: "invoice-17",
  value: 424_242n,
  correctedOn: 0,
  attempt: 1,
  isReady: false,
  earlyVote: null,
  earlierVoters: [],
  pausedAtMs: null,
  returned: [],
  dissent: [],
  confirmed: [],
  outliers: [],
  isOldDispute: false,
  stopped: null,
  result: null,
  secondRecord: null,
  askedAtMs: 1,
  expiresAtMs: 2,
  changedAtMs: 1,
};

questionStoreContract("SQLite", () => {
  const path = scratchFile("questions");
  return () => createQuestionFile(path, OWNER);
});

async function open(path = scratchFile("questions"), owner = OWNER) {
  const file = createQuestionFile(path, owner);
  onTestFinished(() => file.close());
  await file.open();
  return file;
}

/** Watches the syncs of all open files. */
async function spyOnSyncs() {
  await using handle = await openHandle(import.meta.filename);
  const spy = vi.spyOn(Object.getPrototypeOf(handle), "datasync");
  onTestFinished(() => spy.mockRestore());
  return spy;
}

test("the file is private, and neither a second node nor another cluster opens it", async () => {
  const path = scratchFile("questions");
  const first = await open(path);
  expect(statSync(path).mode & 0o777).toBe(0o600);
  await expect(open(path)).rejects.toThrow("another process uses it");
  await first.close();
  await expect(open(path, { cluster: "0x02" })).rejects.toThrow("belongs to another cluster");
});

test("a write that fails halfway leaves nothing, and no count", async () => {
  const file = await open();
  const questions = [QUESTION, { ...QUESTION, name: null }];
  expect(() => file.write({ questions })).toThrow("the file of questions");
  expect([file.get(QUESTION.name), file.counts().waiting]).toEqual([undefined, 0]);
});

test("a sync follows every write, is free without one, and stays failed", async () => {
  const file = await open();
  await file.sync();
  const syncs = await spyOnSyncs();
  await file.sync();
  expect(syncs).toHaveBeenCalledTimes(0);

  const slow = Promise.withResolvers();
  syncs.mockReturnValueOnce(slow.promise);
  file.write({ questions: [QUESTION] });
  const sharing = Promise.allSettled([file.sync(), file.sync()]);
  slow.reject(new Error("EIO"));
  expect((await sharing).map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  expect(syncs).toHaveBeenCalledTimes(1);
  file.write({ questions: [QUESTION] });
  await expect(file.sync()).rejects.toThrow("restart the node: EIO");
});

test.each([
  ["a question's value", "424242", (file) => file.get(QUESTION.name)],
  ["an unasked record", "535353", (file) => file.recordsOf("job")],
])("%s with a changed digit is refused by the node and by doctor", async (_, digits, read) => {
  const path = scratchFile("questions");
  const first = await open(path);
  first.write({ questions: [QUESTION], records: [{ name: "job", attempt: 1, value: 535_353n }] });
  await first.close();
  verifyQuestionFile(path);

  const bytes = readFileSync(path);
  bytes[bytes.indexOf(digits)] ^= 2;
  writeFileSync(path, bytes);
  const damaged = /questions .*a question is damaged.*aside/;
  expect(() => verifyQuestionFile(path)).toThrow(damaged);
  const file = await open(path);
  expect(() => read(file)).toThrow(damaged);
});

const PARTS = ["", "-wal", ".synced"];
const copyOf = (path: string): Buffer[] => PARTS.map((part) => readFileSync(path + part));

/** A new disk with these contents of `PARTS`. Null leaves a part out. */
function diskWith(contents: readonly (Buffer | string | null)[]): string {
  const path = scratchFile("questions");
  for (const [i, content] of contents.entries())
    if (content !== null) writeFileSync(path + PARTS[i], content);
  return path;
}

/** What a kill would leave after one accepted value, and after two. */
async function killed() {
  const path = scratchFile("questions");
  const file = await open(path);
  const accept = async (name: string) => {
    file.write({ questions: [{ ...QUESTION, name }] });
    await file.sync();
    return copyOf(path);
  };
  return { older: await accept("first"), current: await accept("second") };
}

const flipped = (bytes: Buffer, at: number): Buffer =>
  Buffer.from(bytes).fill(bytes[at] ^ 0x40, at, at + 1);

test.each([
  ["a damaged -wal file", ([file, log], older) => [file, flipped(log, older[1].length + 100)]],
  ["a shortened -wal file", ([file, log]) => [file, log.subarray(0, -1)]],
  ["a missing -wal file", ([file]) => [file, null]],
  ["an older copy", (_, [file, log]) => [file, log]],
  ["an emptied file", () => ["", ""]],
  ["a missing file", () => [null, null]],
])("%s is refused by doctor and at every start, until it is moved aside", async (_, damage) => {
  const { older, current } = await killed();
  const path = diskWith([...damage(current, older), current[2]]);
  const lost = /questions .*lost accepted values: it holds [01] of 2 .*aside.*\.synced/;
  expect(() => verifyQuestionFile(path)).toThrow(lost);
  await expect(open(path)).rejects.toThrow(lost);
  await expect(open(path)).rejects.toThrow(lost);

  for (const part of PARTS) rmSync(path + part, { force: true });
  verifyQuestionFile(path);
  expect((await open(path)).counts().waiting).toBe(0);
});

test("a refusal changes nothing, so the missing -wal file can still be put back", async () => {
  const [file, log, mark] = (await killed()).current;
  const path = diskWith([file, null, mark]);
  await expect(open(path)).rejects.toThrow("lost accepted values");
  expect(readFileSync(path)).toEqual(file);
  writeFileSync(`${path}-wal`, log);
  expect((await open(path)).counts().waiting).toBe(2);
});

test("a damaged mark is refused, and one that is missing or behind is not", async () => {
  const { older, current } = await killed();
  const [file, log] = current;
  await expect(open(diskWith([file, log, ""]))).rejects.toThrow(/\.synced is damaged.*aside/);
  for (const mark of [null, older[2]]) {
    const path = diskWith([file, log, mark]);
    verifyQuestionFile(path);
    expect((await open(path)).counts().waiting).toBe(2);
    expect(copyOf(path)[2]).toEqual(current[2]);
  }
});

test("a crash may undo each write that no finished sync covers, without an alarm", async () => {
  const path = scratchFile("questions");
  const file = await open(path);
  const empty = copyOf(path);
  const slow = Promise.withResolvers();
  const syncs = await spyOnSyncs();
  syncs.mockReturnValueOnce(slow.promise);
  file.write({ questions: [QUESTION] });
  const synced = copyOf(path);
  const syncing = file.sync();
  file.write({ questions: [{ ...QUESTION, name: "unsynced" }] });
  const crashedWith = ([database, log]: Buffer[]) => diskWith([database, log, copyOf(path)[2]]);
  const during = crashedWith(empty);
  slow.resolve();
  await syncing;
  expect(syncs).toHaveBeenCalledTimes(1);

  expect((await open(during)).counts().waiting).toBe(0);
  expect((await open(crashedWith(synced))).counts().waiting).toBe(1);
  await expect(open(crashedWith(empty))).rejects.toThrow("lost accepted values");
});

test("doctor finds a damaged index, and a damaged count", async () => {
  const path = scratchFile("questions");
  const file = await open(path);
  file.write({ questions: [QUESTION] });
  await file.close();
  const bytes = readFileSync(path);
  const inIndex = diskWith([flipped(bytes, bytes.lastIndexOf(QUESTION.name) + 2)]);
  expect(() => verifyQuestionFile(inIndex)).toThrow(/an index is damaged.*aside/);

  const database = new DatabaseSync(path);
  database.exec("UPDATE total SET count = 0");
  database.close();
  expect(() => verifyQuestionFile(path)).toThrow(/a count is damaged.*aside/);
});

test("no read scans or sorts the questions", async () => {
  const file = await open();
  const prepare = vi.spyOn(DatabaseSync.prototype, "prepare");
  onTestFinished(() => prepare.mockRestore());
  file.get("a");
  file.list({ states: ["waiting", "answered"], after: "a", limit: 5 });
  file.counts();
  file.alarmsSince(0, 5);
  file.recordsOf("a");
  const [database] = prepare.mock.contexts;
  const steps = prepare.mock.calls
    .map(([sql]) => sql)
    .flatMap((sql) => database.prepare(`EXPLAIN QUERY PLAN ${sql}`).all())
    .map(({ detail }) => detail);
  expect(steps).toEqual([
    "SEARCH question USING PRIMARY KEY (name=?)",
    "SEARCH question USING INDEX by_state (state=? AND name>?)",
    "SCAN total",
    "SEARCH question USING INDEX by_kind_of_alarm (state=? AND <expr>=? AND alarm_at_ms>?)",
    "SEARCH unasked USING PRIMARY KEY (name=?)",
  ]);
});

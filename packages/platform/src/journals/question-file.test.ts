import { readFileSync, statSync, writeFileSync } from "node:fs";
import { open as openHandle } from "node:fs/promises";
import { DatabaseSync } from "node:sqlite";
import { questionStoreContract, scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { verifyDatabase } from "./databases.ts";
import { createQuestionFile, QUESTION_FILE } from "./question-file.ts";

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
  verifyDatabase(path, QUESTION_FILE);

  const bytes = readFileSync(path);
  bytes[bytes.indexOf(digits)] ^= 2;
  writeFileSync(path, bytes);
  const damaged = /questions .*a question is damaged.*aside/;
  expect(() => verifyDatabase(path, QUESTION_FILE)).toThrow(damaged);
  const file = await open(path);
  expect(() => read(file)).toThrow(damaged);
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
    "SEARCH question USING INDEX by_alarm (alarm_at_ms>?)",
    "SEARCH unasked USING PRIMARY KEY (name=?)",
  ]);
});

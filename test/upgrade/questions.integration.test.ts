// A node is upgraded, rolled back to 0.7.0, and upgraded again. That release's own code reads and
// rewrites the file of questions, and decides its votes.

import type { Question } from "@quorate/core";
import { createQuestionFile, verifyQuestionFile } from "@quorate/platform/journals";
import { scratchFile, testCluster } from "@quorate/testkit";
import { beforeAll, expect, test } from "vitest";
import { ASKED, OWNER } from "./lib/question-file.ts";
import { buildRelease, releaseOf } from "./lib/releases.ts";

const NOW_MS = 6_500;
const OTHER = 5n;
const FRESH = { ...ASKED, name: "job", correctedOn: 0, attempt: 1, pausedAtMs: null };
const HELD = {
  ...FRESH,
  dissent: [{ nodeId: "eve", value: OTHER, isPreVote: true, holds: true }],
};
/** Two others have voted for another value, which makes 0.7.0 cast its dissent. */
const CONTESTED = {
  charter: testCluster({ trustees: 4, threshold: 3 }).set,
  isAborted: false,
  isAbortFinal: false,
  isNextAbortFinal: () => false,
  claim: null,
  votes: () => new Map(["bob", "eve"].map((nodeId) => [nodeId, OTHER])),
  doubleVoters: new Set(),
  ownVote: null,
};
const ABORTED = { ...CONTESTED, isAborted: true, isAbortFinal: true };

let old;
beforeAll(async () => {
  const { load } = await buildRelease(releaseOf("0.7.0"), console.log);
  const files = ["advance", "ask", "next-vote"].map((name) => `core/src/question/${name}.ts`);
  const modules = [...files, "platform/src/journals/question-file.ts"].map((path) => load(path));
  old = Object.assign({}, ...(await Promise.all(modules)));
}, 900_000);

/** Runs one start of a release on the file. */
async function run(create: typeof createQuestionFile, path: string, work) {
  const file = create(path, OWNER);
  await file.open();
  try {
    const result = work(file);
    await file.sync();
    return result;
  } finally {
    await file.close();
  }
}

/** Stores a question, lets 0.7.0 change it, and reads it again. */
async function rolledBack(question: Question, change) {
  const path = scratchFile("questions");
  const notes = { outliers: [], onOldRelease: ["bob"] };
  await run(createQuestionFile, path, (file) => file.write({ questions: [question], notes }));
  await run(old.createQuestionFile, path, (file) =>
    file.write({ questions: [change(file.get("job"))] }),
  );
  verifyQuestionFile(path);
  return await run(createQuestionFile, path, (file) => {
    expect(file.notes()).toEqual(notes);
    return { ...file.get("job"), alarms: file.alarmsSince(0, 9).length };
  });
}

const oldVote = (question, facts = CONTESTED) =>
  old.nextVote(question, facts, "ada", NOW_MS)?.value;
const oldAsk = (question, attempt?: number) =>
  old.askQuestion(
    question,
    { name: "job", value: question.value, attempt },
    { nowMs: NOW_MS, expireAfterMs: 1_000, voteOn: () => null },
  ).value;

test.each([
  ["held", HELD],
  ["held after a correction", { ...HELD, correctedOn: 1 }],
  ["held and withdrawn", { ...HELD, stopped: "withdrawn" }],
  ["an old dispute", { ...FRESH, isOldDispute: true }],
])("0.7.0 never votes on a question that is %s, which returns held", async (_, question) => {
  const returned = await rolledBack(question, (stored) => {
    let current = oldAsk(stored);
    while (current.attempt < 64) {
      expect(oldVote(current)).toBeUndefined();
      current = old.advanceQuestion(current, ABORTED, NOW_MS);
    }
    expect(oldVote(current)).toBeUndefined();
    return current;
  });
  const { value, correctedOn } = question;
  expect(returned).toMatchObject({ value, correctedOn, isOldDispute: true, earlierVoters: [] });
});

test("0.7.0 votes on a held question once its operator names the attempt", async () => {
  const returned = await rolledBack(HELD, (stored) => {
    const given = oldAsk(stored, 1);
    expect(oldVote(given)).toBe(HELD.value);
    return given;
  });
  expect(returned).toMatchObject({ isOldDispute: false, dissent: [] });
});

test("0.7.0 votes on a waiting question, and its expiry is an alarm afterwards", async () => {
  const returned = await rolledBack(FRESH, (stored) => {
    expect(oldVote(stored, { ...CONTESTED, votes: () => new Map() })).toBe(FRESH.value);
    return old.advanceQuestion(stored, CONTESTED, FRESH.expiresAtMs);
  });
  expect(returned).toMatchObject({ stopped: "expired", alarms: 1 });
});

test("a correction that follows a vote outlasts the rollback", async () => {
  const voted = { ...CONTESTED, ownVote: { value: OTHER, isInTally: true } };
  const returned = await rolledBack({ ...FRESH, correctedOn: 1, earlyVote: OTHER }, (stored) =>
    old.advanceQuestion(stored, voted, NOW_MS),
  );
  // Only a vote on a later attempt than `correctedOn` replaces the value.
  expect(returned).toMatchObject({ value: FRESH.value, attempt: 1, correctedOn: 2 });
});

test("dissent that 0.7.0 saw before the abort was final holds the question", async () => {
  const returned = await rolledBack(FRESH, (stored) =>
    old.advanceQuestion(stored, { ...ABORTED, isAbortFinal: false }, NOW_MS),
  );
  expect(returned).toMatchObject({ attempt: 1, isOldDispute: true });
});

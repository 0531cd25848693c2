import { type Outlier, QUESTION_STATES, type Question } from "@quorate/core";
import { questionMetrics, summarizeQuestions } from "@quorate/engine";
import { createMetrics } from "@quorate/platform/telemetry";
import { memoryQuestionStore } from "@quorate/testkit";
import { expect, test } from "vitest";
import { problemsOfQuestions } from "./question-problems.ts";

const DAY_MS = 86_400_000;
const OVERDUE_MS = 60_000;
const ASKED = {
  value: 7n,
  attempt: 1,
  isReady: false,
  dissent: [],
  isOldDispute: false,
  stopped: null,
  result: null,
  secondRecord: null,
  changedAtMs: 1_000,
};
const ANSWERED = { ...ASKED, result: { attempt: 1, value: 7n } };
const OVERRULED = { ...ASKED, result: { attempt: 1, value: 8n } };
const DORA = { nodeId: "dora", name: "first", sinceMs: 1_000, hasAgreed: false };

const dissentOf = (nodeId: string, holds = false) => [
  { nodeId, value: 8n, isPreVote: true, holds },
];
const many = (count: number, question) =>
  Array.from({ length: count }, (_, i) => ({ ...question, name: `q${i}` }));

/** What anna's node shows for these questions. */
function shown(questions: readonly Question[], outliers: readonly Outlier[] = []) {
  const store = memoryQuestionStore([{ questions }]);
  const states = QUESTION_STATES.slice(0, 2);
  const now = { nowMs: 3_000, overdueAfterMs: OVERDUE_MS, outliers };
  const source = {
    ...store,
    openQuestions: () => store.list({ states, after: null, limit: Infinity }),
    outliers: () => now.outliers,
  };
  const summary = () => summarizeQuestions(source, now);
  const problems = () => problemsOfQuestions({ nodeId: "anna", questions: summary() });
  const metrics = createMetrics();
  questionMetrics(metrics, summary);
  return {
    now,
    store,
    problems,
    lines: () => problems().map(({ alert, cause }) => `${alert}: ${cause}`),
    gauges: async () => (await metrics.text()).match(/^(questions|trustee_)\S* [1-9].*/gm) ?? [],
  };
}

test("a held question differs from one whose dissent holds nothing", async () => {
  const { problems, lines, gauges } = shown([
    { ...ASKED, name: "held", dissent: dissentOf("ben", true) },
    { ...ASKED, name: "old", isOldDispute: true },
    { ...ASKED, name: "ready", dissent: dissentOf("ben", true), isReady: true, changedAtMs: 2_000 },
    { ...ASKED, name: "split", dissent: dissentOf("ben"), changedAtMs: 2_000 },
  ]);
  expect(lines()).toEqual([
    "QuestionDisputed: questions are held, because the values differ: held, old",
    "QuestionDisputed: questions have differing values, which hold nothing at this node: ready, split",
  ]);
  expect(problems().map(({ remedy }) => remedy.includes("confirm"))).toEqual([true, false]);
  expect(await gauges()).toEqual([
    'questions{state="disputed"} 4',
    'questions_oldest_dispute_seconds{state="held"} 2',
    'questions_oldest_dispute_seconds{state="split"} 1',
  ]);
});

test("an outlier has one problem, and its open questions only if they are overdue", async () => {
  const dissent = dissentOf("dora");
  const questions = [...many(500, { ...ANSWERED, dissent }), { ...ASKED, name: "open", dissent }];
  const { now, problems, lines, gauges } = shown(questions, [DORA]);
  expect(problems()).toMatchObject([{ subject: "dora", since: "1970-01-01T00:00:01.000Z" }]);
  expect(lines()).toEqual([
    "TrusteeDisagrees: dora differed from the majority on first, so its dissent holds no new question. It has values that differ from the results of q0, q1, q2, q3, q4 and 495 more",
  ]);
  expect((await gauges()).slice(-2)).toEqual([
    'trustee_outlier_since_timestamp_seconds{node="dora"} 1',
    'trustee_differing_results{node="dora"} 500',
  ]);

  now.nowMs += DAY_MS;
  expect(problems().map(({ alert }) => alert)).toEqual(["QuestionWaiting", "TrusteeDisagrees"]);
  now.outliers = [];
  expect(problems()).toMatchObject([{ alert: "QuestionDisputed", key: "split" }]);
  expect((await gauges()).join()).not.toContain("trustee_");
});

test("a late dissent is reported until it is corrected", () => {
  const { store, lines } = shown([{ ...ANSWERED, name: "late", dissent: dissentOf("dora") }]);
  expect(lines()).toEqual([
    "TrusteeDisagrees: dora has values that differ from the results of late",
  ]);
  store.write({ questions: [{ ...ANSWERED, name: "late" }] });
  expect(lines()).toEqual([]);
});

test("an overruled trustee reports itself, and not those that had the result", () => {
  const overruled = { ...OVERRULED, name: "first", dissent: dissentOf("ben") };
  const { problems } = shown([overruled], [{ ...DORA, nodeId: "anna" }]);
  expect(problems().map(({ alert, subject }) => [alert, subject])).toEqual([
    ["QuestionOverruled", undefined],
    ["TrusteeDisagrees", undefined],
  ]);
});

test("an expiry is reported for a day, and many hide no worse alarm", async () => {
  const { now, problems, gauges } = shown([
    { ...OVERRULED, name: "overruled" },
    { ...ANSWERED, name: "twice", secondRecord: { attempt: 2, value: 8n } },
    ...many(1_001, { ...ASKED, stopped: "expired", changedAtMs: 2_000 }),
  ]);
  const alerts = () => problems().map(({ alert }) => alert);
  expect(alerts()).toEqual(["QuestionRecordedTwice", "QuestionOverruled", "QuestionExpired"]);
  expect(await gauges()).toContain('questions{state="expired"} 1000');
  now.nowMs = 1_999 + DAY_MS;
  expect(alerts()).toEqual(["QuestionExpired"]);
  now.nowMs++;
  expect(alerts()).toEqual([]);
});

import { type Problem, problemOf, problemsHeard, problemsOfChecks, REMEDIES } from "@quorate/api";
import { publicProblem, verdictOf, withProblemsHeard } from "@quorate/api/internal";
import { createOnsets } from "@quorate/platform/http";
import { NODE_STATUS } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { problemsOf } from "./problems.ts";

type Wording = (text: string) => string;

const failing = (name, alert, more = {}) => ({ name, alert, ok: false, detail: "bad", ...more });
const some = (count) => ({ count, names: Array(count).fill("q") });

/** In these polls, problems with the same alert begin and end at different times. */
const POLLS = [
  {},
  { checks: [failing("charter", "ProcessUnhealthy")], disputed: 1, offline: ["t1"] },
  {
    checks: [failing("charter", "ProcessUnhealthy"), failing("membership", "ProcessUnhealthy")],
    disputed: 2,
    exhausted: 1,
    offline: ["t1", "t2"],
    told: [failing("sending", "SubmissionsStuck", { remedyCode: "sending-fails" })],
  },
  {
    checks: [failing("membership", "ProcessUnhealthy")],
    exhausted: 1,
    offline: ["t2"],
    stuck: [9_000],
    told: [
      failing("sending", "SubmissionsStuck", { remedyCode: "sending-fails" }),
      failing("signer", "SubmissionsStuck", { remedyCode: "signer-fails" }),
    ],
  },
  { stuck: [9_000], isUnheard: true },
  { stuck: [9_000], order: "trustees", missing: 1 },
];

function statusAt({ checks = [], offline = [], disputed = 0, exhausted = 0, order = "etcd" }) {
  const trustees = ["t0", "t1", "t2", "t3", "t4", "t5"].map((nodeId) => ({
    nodeId,
    peerId: nodeId,
    online: !offline.includes(nodeId),
  }));
  const none = { recordedTwice: some(0), overruled: some(0), overdue: some(0) };
  const questions = { ...none, held: some(disputed), exhausted: some(exhausted) };
  const self = { nodeId: "t0", peerId: "t0", threshold: 3, rules: { settleMs: 0 } };
  return { ...NODE_STATUS, ...self, order, checks, trustees, questions };
}

/** All that an operator learns from each poll, except the words that `reword` replaces. */
function shownWith(reword: Wording) {
  onTestFinished(() => void vi.useRealTimers());
  const [datedOwn, datedHeard] = [createOnsets(), createOnsets()];
  const checksIn = (checks = []) => checks.map((one) => ({ ...one, detail: reword(one.detail) }));
  const problemsIn = (problems: Problem[]) =>
    problems.map((one) => ({ ...one, cause: reword(one.cause), remedy: reword(one.remedy) }));
  return POLLS.map((poll, at) => {
    const nowMs = 1_000_000 + 1_000 * at;
    vi.setSystemTime(nowMs);
    const status = statusAt({ ...poll, checks: checksIn(poll.checks) });
    const waitsMs = (state) =>
      state === "THRESHOLD_REACHED" ? (poll.stuck ?? []).map((ms) => nowMs - ms) : [];
    const own = problemsOf(status, { waitsMs, nowMs, missing: poll.missing ?? 0 });
    const heard = poll.isUnheard
      ? [problemOf("critical", "ProcessUnhealthy", "the submitter does not answer")]
      : problemsHeard(problemsIn(problemsOfChecks("submitter", checksIn(poll.told))));
    const all = withProblemsHeard(datedOwn(problemsIn(own)), datedHeard(problemsIn(heard)));
    const { tone, headline, others } = verdictOf(status, all, nowMs);
    return { tone, headline, others, problems: all.map(publicProblem) };
  });
}

let count = 0;

test.each<[string, Wording]>([
  ["the same for all", () => "it is broken"],
  ["different each time", (text) => `${count++} ${text}`],
  ["without colons", (text) => `${text.replaceAll(":", " -")} ${count++}`],
  ["as if the submitter spoke", (text) => `the submitter says: ${text}`],
  ["like another remedy", () => REMEDIES.SubmissionsStuck],
])("messages that are %s change no ranking, onset, headline or remedy", (_how, reword) => {
  expect(shownWith(reword)).toEqual(shownWith((text) => text));
});

test("problems that share an alert have their own onsets and remedies", () => {
  const lines = shownWith((text) => text).map(({ problems }) =>
    problems.map(
      ({ alert, since, diagnosis = "-" }) => `${alert} ${since.slice(14, 19)} ${diagnosis}`,
    ),
  );
  expect(lines.slice(2)).toEqual([
    [
      "ProcessUnhealthy 16:41 process-runs",
      "ProcessUnhealthy 16:42 process-runs",
      "SubmissionsStuck 16:42 sending-fails",
      "QuestionDisputed 16:41 -",
      "QuestionDisputed 16:42 question-exhausted",
      "ProcessUnhealthy 16:41 -",
      "ProcessUnhealthy 16:42 -",
    ],
    [
      "ProcessUnhealthy 16:42 process-runs",
      "SubmissionsStuck 00:09 submitter-blocked",
      "SubmissionsStuck 16:42 sending-fails",
      "SubmissionsStuck 16:43 signer-fails",
      "QuestionDisputed 16:42 question-exhausted",
      "ProcessUnhealthy 16:42 -",
    ],
    ["ProcessUnhealthy 16:44 -", "SubmissionsStuck 00:09 -"],
    ["StoreTampered 16:45 log-unrecorded", "SubmissionsStuck 00:09 log-unclaimed"],
  ]);
});

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  type NodeId,
  parseNodeId,
  parseQuestionName,
  parseTxId,
  parseValue,
  type Value,
} from "../ids.ts";
import { unwrap } from "../result.ts";
import { charterOf, forAll } from "../testing/fixtures.ts";
import { advanceQuestion, withdrawQuestion, withRecord } from "./advance.ts";
import { type AskContext, askQuestion, nextAttemptOf } from "./ask.ts";
import { attemptId, attemptOf } from "./attempt-id.ts";
import { nextVote } from "./next-vote.ts";
import { isAlarming, type Question, stateOf } from "./question.ts";
import type { AttemptFacts } from "./verdict.ts";

const HOUR_MS = 3_600_000;
const MONTH_MS = 30 * 24 * HOUR_MS;
const name = unwrap(parseQuestionName("report"));
const valueOf = (number: number): Value => unwrap(parseValue(BigInt(number)));
const [OURS, OTHER] = [valueOf(7), valueOf(8)];
const nodeOf = (number: number): NodeId => unwrap(parseNodeId(`t-${number}`));
const SELF = nodeOf(1);
const CHARTER = charterOf(4, 3);

/** @param ballot a digit or "-" for each trustee, this one first */
function facts(ballot: string, more: Partial<AttemptFacts> = {}): AttemptFacts {
  const votes = new Map<NodeId, Value>();
  for (const [i, digit] of ballot.split("").entries())
    if (digit !== "-") votes.set(nodeOf(i + 1), valueOf(Number(digit)));
  const own = votes.get(SELF);
  return {
    charter: CHARTER,
    isAborted: false,
    isAbortFinal: false,
    isNextAbortFinal: () => false,
    claim: null,
    votes: () => votes,
    doubleVoters: new Set(),
    ownVote: own === undefined ? null : { value: own, isInTally: true },
    ...more,
  };
}

const aborted = (ballot: string, more: Partial<AttemptFacts> = {}): AttemptFacts =>
  facts(ballot, { isAborted: true, isAbortFinal: true, ...more });

function ask(
  stored: Question | undefined,
  value: Value,
  attempt?: number,
  context: Partial<AskContext> = {},
): ReturnType<typeof askQuestion> {
  return askQuestion(
    stored,
    { name, value, attempt },
    {
      nowMs: 0,
      expireAfterMs: MONTH_MS,
      voteOn: () => null,
      isAbortFinal: () => false,
      records: () => [],
      ...context,
    },
  );
}

const ASKED = unwrap(ask(undefined, OURS));
const after = (...attempts: AttemptFacts[]): Question =>
  attempts.reduce((question, one) => advanceQuestion(question, one, 0), ASKED);
const voteAtMs = (question: Question, known: AttemptFacts): number | null =>
  nextVote(question, known, SELF, 0)?.atMs ?? null;
const TIMED_OUT = after(aborted("77--"));
const DISPUTED = after(aborted("7788"));

describe("names", () => {
  test("the longest name has valid ids for all attempts, and a longer one is refused", () => {
    const longest = unwrap(parseQuestionName("a".repeat(125)));
    expect(attemptOf(attemptId(longest, 64))).toEqual({ name: longest, attempt: 64 });
    expect(parseQuestionName("a".repeat(126))).toMatchObject({ error: { code: "NAME_INVALID" } });
  });

  test("only the ids that `attemptId` writes are attempts", () => {
    const read = (id: string) => attemptOf(unwrap(parseTxId(id)));
    expect(read("a:1:2")).toEqual({ name: "a:1", attempt: 2 });
    for (const id of ["a", "a:", "a:0", "a:01", "a:65", "a:1x", "a:1.0", `${"a".repeat(126)}:1`])
      expect(read(id), id).toBeNull();
  });

  test("an earlier plain vote on the current attempt is adopted, and another value is refused", () => {
    const context = {
      isAbortFinal: (attempt: number) => attempt === 1,
      voteOn: (attempt: number) => (attempt === 2 ? OTHER : OURS),
    };
    const refusal = { kind: "ALREADY_VOTED", value: OTHER, attempt: 2 };
    expect(ask(undefined, OURS, undefined, context)).toEqual({ ok: false, error: refusal });
    expect(ask(undefined, OTHER, undefined, context).ok).toBe(true);
    expect(voteAtMs(TIMED_OUT, facts("7---"))).toBeNull();
  });
});

describe("safety", () => {
  test("an abort that is not final leads to no further vote", () => {
    const known = facts("77--", { isAborted: true });
    expect([after(known).attempt, voteAtMs(after(known), known)]).toEqual([1, null]);
    expect(voteAtMs(ASKED, facts("-77-", { isAborted: true }))).toBeNull();
  });

  test("a record of any attempt ends the votes, and a second one is never the result", () => {
    const [later, earlier] = [9, 1].map((attempt) => ({ attempt, value: OURS }));
    const answered = unwrap(ask(undefined, OURS, undefined, { records: () => [later!] }));
    expect([stateOf(answered), voteAtMs(answered, facts("----"))]).toEqual(["answered", null]);
    expect([withRecord(answered, later!, 5), isAlarming(answered)]).toEqual([answered, false]);
    const twice = withRecord(answered, earlier!, 5);
    expect(twice).toMatchObject({ result: later, secondRecord: earlier, changedAtMs: 5 });
    expect(isAlarming(twice)).toBe(true);
  });

  test("a result with another value overrules, also after a withdrawal", () => {
    const question = withRecord(withdrawQuestion(ASKED, 0), { attempt: 1, value: OTHER }, 5);
    expect([stateOf(question), isAlarming(question)]).toEqual(["overruled", true]);
  });

  const twice = { doubleVoters: new Set([nodeOf(4)]) };
  test.each([
    ["all votes agree", aborted("77--"), null],
    ["one vote differs", aborted("77-8"), "dissent"],
    ["all others agree on another value", aborted("-88-"), "dissent"],
    ["only a double voter differs", aborted("77-8", twice), null],
    ["only a double voter has voted", aborted("---8", twice), null],
    ["another trustee differs too", aborted("7-88", twice), "dissent"],
    ["the votes are purged", aborted("----"), "unknown"],
    ["only the proof of a double vote is left", aborted("----", twice), "unknown"],
    ["too few votes are left for an abort", aborted("7---"), "unknown"],
    ["the tally has lost the abort", aborted("77--", { isAborted: false }), "unknown"],
  ])("the dispute after an abort in which %s", (_, known, dispute) => {
    expect(after(known)).toMatchObject({ attempt: 2, dispute });
  });

  test("the verdict outlives the votes, and takes in dissent that is recorded late", () => {
    const pending = (ballot: string) => facts(ballot, { isAborted: true });
    expect(after(pending("77--"), aborted("----")).dispute).toBeNull();
    expect(after(pending("77-8"), aborted("77--")).dispute).toBe("dissent");
    expect(after(pending("77--"), aborted("77-8")).dispute).toBe("dissent");
  });

  test("only a value that names the next attempt ends a dispute", () => {
    for (const attempt of [undefined, 1])
      expect(unwrap(ask(DISPUTED, OURS, attempt))).toBe(DISPUTED);
    expect(ask(DISPUTED, OTHER)).toMatchObject({ error: { kind: "ALREADY_VOTED", value: OURS } });
    expect(ask(DISPUTED, OTHER, 3)).toMatchObject({ error: { nextAttempt: 2 } });
    expect(advanceQuestion(DISPUTED, aborted("-77-"), 0).dispute).toBe("dissent");

    const settled = unwrap(ask(DISPUTED, OTHER, 2));
    expect(nextVote(settled, facts("----"), SELF, 0)).toEqual({ value: OTHER, atMs: 0 });
    const again = advanceQuestion(settled, aborted("8877"), 0);
    expect([stateOf(again), unwrap(ask(again, OTHER, 2))]).toEqual(["disputed", again]);
  });

  test("no value is taken for a future attempt, or in place of one that is not disputed", () => {
    const invalid = { error: { kind: "ATTEMPT_INVALID", nextAttempt: null } };
    expect(ask(undefined, OURS, 2)).toMatchObject(invalid);
    expect(ask(TIMED_OUT, OURS, 3)).toMatchObject(invalid);
    expect(ask(TIMED_OUT, OTHER, 2)).toMatchObject({ error: { kind: "ALREADY_VOTED" } });
  });

  test("a disputed node votes only against another value that is more than a lone vote", () => {
    const ballots = ["----", "-77-", "---8", "-7-8", "--88", "-888"];
    const votes = ballots.map((ballot) => voteAtMs(DISPUTED, facts(ballot)));
    expect(votes).toEqual([null, null, null, null, 0, 0]);
    expect(voteAtMs(DISPUTED, facts("-8-", { charter: charterOf(3, 2) }))).toBe(0);
    expect(voteAtMs(DISPUTED, facts("-888", { claim: OTHER }))).toBeNull();
  });

  test("dissent binds its attempt, so a new value is for the one after", () => {
    const voteOn = (attempt: number) => (attempt <= 2 ? OURS : null);
    expect(nextAttemptOf(DISPUTED, voteOn)).toBe(3);
    expect(ask(DISPUTED, OTHER, 2, { voteOn })).toMatchObject({ error: { kind: "ALREADY_VOTED" } });
    const ahead = unwrap(ask(DISPUTED, OTHER, 3, { voteOn }));
    const lost = facts("--88", { ownVote: { value: OURS, isInTally: false } });
    expect(nextVote(ahead, lost, SELF, 0)?.value).toBe(OURS);
    expect(voteAtMs(ahead, facts("--88"))).toBeNull();
    expect(stateOf(advanceQuestion(ahead, aborted("7788"), 0))).toBe("waiting");
  });
});

describe("a lost or older file", () => {
  /** This trustee has voted these values on attempts that are all aborted. */
  const voted = (...values: Value[]): Partial<AskContext> => ({
    isAbortFinal: (attempt) => attempt <= values.length,
    voteOn: (attempt) => values[attempt - 1] ?? null,
  });

  test("another value than that of the newest vote must name a later attempt", () => {
    const corrected = voted(OTHER, OURS);
    const refusal = { kind: "ALREADY_VOTED", value: OURS, attempt: 2 };
    for (const attempt of [undefined, 2])
      expect(ask(undefined, OTHER, attempt, corrected)).toEqual({ ok: false, error: refusal });
    expect(unwrap(ask(undefined, OTHER, 3, corrected)).valueAttempt).toBe(3);
  });

  test("a corrected value that is given again has settled the attempts before it", () => {
    const asked = unwrap(ask(undefined, OURS, undefined, voted(OTHER, OTHER, OURS)));
    const passed = ["88--", "8877", "77--"].reduce(
      (question, ballot) => advanceQuestion(question, aborted(ballot), 0),
      asked,
    );
    expect(passed).toMatchObject({ value: OURS, attempt: 4, dispute: null });
  });

  test("a vote that is newer than the stored value replaces it", () => {
    const corrected = advanceQuestion(DISPUTED, facts("8---"), 0);
    expect(corrected).toEqual(unwrap(ask(DISPUTED, OTHER, 2)));
    expect(advanceQuestion(DISPUTED, facts("7---"), 0)).toBe(DISPUTED);
  });
});

describe("progress", () => {
  test("a trustee that was absent votes at once, and earlier voters once they are enough", () => {
    expect(voteAtMs(after(aborted("-77-")), facts("----"))).toBe(0);
    const ballots = ["----", "-7--", "--8-", "--7-"];
    const votes = ballots.map((ballot) => voteAtMs(TIMED_OUT, facts(ballot)));
    expect(votes).toEqual([HOUR_MS, HOUR_MS, HOUR_MS, 0]);
  });

  test("a waiting node joins an attempt whose deadline runs", () => {
    const charter = charterOf(4, 4);
    expect(voteAtMs(after(aborted("777-", { charter })), facts("-77-", { charter }))).toBe(0);
  });

  test("a late backend goes by the newest attempt if the votes of older ones are purged", () => {
    const old = { isNextAbortFinal: () => true };
    expect(after(aborted("----", old), aborted("-77-")).dispute).toBeNull();
    expect(after(aborted("-78-", old), aborted("-77-")).dispute).toBe("dissent");
    expect(after(aborted("77--"), aborted("----", old)).dispute).toBe("unknown");
  });

  /** Aborts every attempt as soon as this trustee votes on it. */
  function burn(ballot: string): { readonly question: Question; readonly endMs: number } {
    let [question, endMs] = [ASKED, 0];
    while (stateOf(question) === "waiting") {
      endMs = nextVote(question, facts("----"), SELF, endMs)?.atMs ?? expect.fail("no vote");
      question = advanceQuestion(question, aborted(ballot), endMs);
    }
    return { question, endMs };
  }

  test("a month of waiting ends in expiry, with half of the attempts left", () => {
    const { question } = burn("77--");
    expect([stateOf(question), question.attempt]).toEqual(["expired", 35]);
  });

  test("retries with enough trustees back off too, and end after attempt 64", () => {
    const { question, endMs } = burn("777-");
    expect([stateOf(question), isAlarming(question)]).toEqual(["exhausted", true]);
    expect(endMs).toBeGreaterThan(48 * HOUR_MS);
  });

  test("asking again resumes a question where it was withdrawn or has expired", () => {
    const nowMs = MONTH_MS;
    const stopped = [withdrawQuestion(DISPUTED, 0), advanceQuestion(DISPUTED, facts(""), nowMs)];
    expect(stopped.map(stateOf)).toEqual(["withdrawn", "expired"]);
    for (const question of stopped) expect(voteAtMs(question, facts("--88"))).toBeNull();
    for (const question of [...stopped, DISPUTED]) {
      const resumed = unwrap(ask(question, OURS, undefined, { nowMs }));
      expect([stateOf(resumed), resumed.expiresAtMs]).toEqual(["disputed", 2 * MONTH_MS]);
    }
  });
});

const values = fc.constantFrom(OURS, OTHER);
const attempts = fc.integer({ min: 1, max: 5 });
const events = fc.oneof(
  { weight: 4, arbitrary: fc.record({ others: fc.stringMatching(/^[-778]{3}$/) }) },
  { weight: 3, arbitrary: fc.record({ abort: fc.constantFrom("final", "pending", "purged") }) },
  { weight: 3, arbitrary: fc.record({ ask: values, attempt: fc.option(attempts) }) },
  { weight: 2, arbitrary: fc.record({ passMs: fc.constantFrom(1_000, 9 * HOUR_MS, MONTH_MS) }) },
  { weight: 1, arbitrary: fc.record({ withdraw: fc.constant(true) }) },
  { weight: 1, arbitrary: fc.record({ record: fc.record({ attempt: attempts, value: values }) }) },
);

test("whatever happens, each vote is justified, and the first record stays the result", async () => {
  await forAll(500, fc.array(events, { maxLength: 40, size: "max" }), (history) => {
    const own = new Map<number, Value>();
    /** The attempts that were aborted for good, and whether all their votes had the node's value. */
    const agreed = new Map<number, boolean>();
    const given = new Map([[1, OURS]]);
    const records: unknown[] = [];
    let [question, nowMs, others] = [ASKED, 0, "---"];
    let abort: string | null = null;

    for (const event of history) {
      const { attempt } = question;
      if ("others" in event && abort === null) others = event.others;
      else if ("abort" in event && abort !== "final" && abort !== "purged") abort = event.abort;
      else if ("passMs" in event) nowMs += event.passMs;
      else if ("withdraw" in event) question = withdrawQuestion(question, nowMs);
      else if ("record" in event) {
        records.push(event.record);
        question = withRecord(question, event.record, nowMs);
      } else if ("ask" in event) {
        const context = { nowMs, voteOn: (one: number) => own.get(one) ?? null };
        const asked = ask(question, event.ask, event.attempt ?? undefined, context);
        if (asked.ok && asked.value.dispute !== question.dispute)
          given.set(event.attempt ?? expect.fail("a dispute has ended by a repeat"), event.ask);
        if (asked.ok) question = asked.value;
      }

      const ballot = `${own.get(attempt) ?? "-"}${others}`;
      const isAbortFinal = abort === "final" || abort === "purged";
      const shown = abort === "purged" ? "----" : ballot;
      const known = facts(shown, { isAborted: abort !== null, isAbortFinal });
      question = advanceQuestion(question, known, nowMs);
      expect(question.result).toEqual(records[0] ?? null);
      if (question.attempt !== attempt) {
        expect([question.attempt, isAbortFinal]).toEqual([attempt + 1, true]);
        agreed.set(attempt, !ballot.includes(question.value === OURS ? "8" : "7"));
        [others, abort] = ["---", null];
        continue;
      }

      const vote = nextVote(question, known, SELF, nowMs);
      if (vote === null || vote.atMs > nowMs) continue;
      expect([records, abort, question.stopped, own.get(attempt)]).toEqual([
        [],
        null,
        null,
        undefined,
      ]);
      const givenFor = Math.max(...given.keys());
      expect([vote.value, givenFor <= attempt]).toEqual([given.get(givenFor), true]);
      const isUndisputed = [...agreed].every(([one, isAgreed]) => one < givenFor || isAgreed);
      const rivals = others.split("").filter((digit) => !["-", `${vote.value}`].includes(digit));
      expect(isUndisputed || rivals.length >= 2).toBe(true);
      own.set(attempt, vote.value);
    }
  });
});

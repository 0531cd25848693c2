import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Charter } from "../charter/charter.ts";
import { type NodeId, parseNodeId, parseQuestionName, parseValue, type Value } from "../ids.ts";
import { unwrap } from "../result.ts";
import { charterOf, forAll } from "../testing/fixtures.ts";
import { advanceQuestion, atTime, withLateValue, withRecord } from "./advance.ts";
import { type AskContext, askQuestion, confirmQuestion, withdrawQuestion } from "./ask.ts";
import type { AttemptFacts, QuestionFacts, TrusteeFacts } from "./facts.ts";
import { nextStep } from "./next-step.ts";
import { blockersOf, outliersOn } from "./outliers.ts";
import { pauseMs } from "./pause.ts";
import { type PreVote, preVoteOf } from "./pre-vote.ts";
import { holdersOf, isAlarming, type Question, stateOf } from "./question.ts";

const MONTH_MS = 30 * 86_400_000;
const name = unwrap(parseQuestionName("report"));
const valueOf = (number: number): Value => unwrap(parseValue(BigInt(number)));
const [OURS, OTHER] = [valueOf(7), valueOf(8)];
const nodeOf = (number: number): NodeId => unwrap(parseNodeId(`t-${number}`));
const FOUR = charterOf(4, 3);
const SEVEN = charterOf(7, 5);
const QUARANTINE: Charter = {
  ...FOUR,
  rules: { ...FOUR.rules, policy: "quarantine-and-continue" },
};

const CONTEXT: AskContext = {
  nowMs: 0,
  expireAfterMs: MONTH_MS,
  outliers: [],
  voteOn: () => null,
  isAbortFinal: () => false,
};
const ask = (stored: Question | undefined, value: Value, replaces?: Value, more = {}) =>
  askQuestion(stored, { name, value, replaces }, { ...CONTEXT, ...more });
const ASKED = unwrap(ask(undefined, OURS));

interface Scene extends Partial<Pick<QuestionFacts, "charter" | "nowMs" | "canSign">> {
  /** A word for each trustee: "-" no pre-vote, "w" withdrawn, or a value, with "r" if it is ready. */
  readonly values: string;
  /** A digit or "-" for each trustee. */
  readonly votes?: string;
  /** This trustee's number. Its own word in `values` is ignored. */
  readonly self?: number;
  readonly attempt?: Partial<AttemptFacts>;
  readonly trustees?: Record<number, Partial<TrusteeFacts>>;
  readonly preVotes?: Record<number, Partial<PreVote>>;
  readonly settledMs?: number;
}

function factsOf(question: Question, scene: Scene): QuestionFacts {
  const { charter = FOUR, nowMs = 0, canSign = true, self = 1 } = scene;
  const preVotes = new Map<NodeId, PreVote>();
  for (const [i, word] of scene.values.split(" ").entries()) {
    if (word === "-" || i + 1 === self) continue;
    preVotes.set(nodeOf(i + 1), {
      ...preVoteOf(ASKED),
      value: word === "w" ? null : valueOf(Number.parseInt(word, 10)),
      isReady: word.endsWith("r"),
      attempt: question.attempt,
      ...scene.preVotes?.[i + 1],
    });
  }
  const votes = new Map<NodeId, Value>();
  for (const [i, digit] of (scene.votes ?? "").split("").entries())
    if (digit !== "-") votes.set(nodeOf(i + 1), valueOf(Number(digit)));
  const own = votes.get(nodeOf(self));
  return {
    nowMs,
    self: nodeOf(self),
    charter,
    canSign,
    expireAfterMs: MONTH_MS,
    preVotes,
    trustees: charter.trustees.map(({ nodeId }, i) => ({
      nodeId,
      isOnline: true,
      isCatchingUp: false,
      isBanned: false,
      isFaulty: false,
      isOutlier: false,
      runsOldRelease: false,
      ...scene.trustees?.[i + 1],
    })),
    attempt: {
      charter,
      isStranded: false,
      excluded: [],
      isAborted: false,
      isAbortFinal: false,
      endsAtMs: null,
      claim: null,
      votes,
      ownVote: own === undefined ? null : { value: own, isInTally: true },
      ...scene.attempt,
    },
  };
}

/** Reviews until the question votes or waits. By default, the settle window is over. */
function review(from: Question, scene: Scene): { question: Question; does: string } {
  for (let question = from; ;) {
    const facts = factsOf(question, scene);
    question = advanceQuestion(question, facts);
    const step = nextStep(question, facts, scene.settledMs ?? 1e9);
    if (step.kind === "store") question = step.question;
    else if (step.kind === "vote") return { question, does: `vote ${step.value}` };
    else return { question, does: [step.wait.kind, ...step.wait.trustees].join(" ") };
  }
}
const does = (question: Question, scene: Scene): string => review(question, scene).does;
const after = (question: Question, scene: Scene): Question => review(question, scene).question;

function afterAbort(question: Question, scene: Scene): Question {
  const attempt = { isAborted: true, isAbortFinal: true };
  return advanceQuestion(question, factsOf(question, { ...scene, attempt }));
}

const READY = after(ASKED, { values: "7 7 7 -" });
const HELD = after(ASKED, { values: "7 7 7 8" });
const TIMED_OUT = afterAbort(READY, { values: "7 7 7 -", votes: "77--" });
const OFFLINE = { isOnline: false };
const BANNED = { isBanned: true };
const OLD = { runsOldRelease: true };

describe("when a node votes", () => {
  test.each<[string, Scene]>([
    ["values t-2 t-3 t-4", { values: "7 - - -" }],
    ["values t-3 t-4", { values: "7 7 w -" }],
    ["values t-3 t-4", { values: "7 7 7 -", preVotes: { 3: { hasGivenUp: true } } }],
    ["connection t-3 t-4", { values: "7 7 - -", trustees: { 3: OFFLINE, 4: OFFLINE } }],
    ["ban t-3 t-4", { values: "7 7 7 7", trustees: { 3: BANNED, 4: BANNED } }],
    ["settling", { values: "7 7r 7r -", settledMs: 0 }],
    ["settling", { values: "7 7 7 7", settledMs: 0, trustees: { 4: OFFLINE } }],
    [
      "settling",
      { values: "7 7r 7r -", settledMs: 1_000, trustees: { 4: { isCatchingUp: true } } },
    ],
    ["readiness t-3", { values: "7 7r 7 -" }],
    ["readiness t-3", { values: "7 7r 7r -", preVotes: { 3: { attempt: 2 } } }],
    ["connection t-3", { values: "7 7r 7r -", trustees: { 3: OFFLINE } }],
    ["ownNode", { values: "7 7r 7r -", canSign: false }],
    ["ban t-1", { values: "7 7r 7r 7r", canSign: false, trustees: { 1: BANNED } }],
    ["vote 7", { values: "7 7r 7r -" }],
    ["vote 7", { values: "7 7r - -", votes: "--7-" }],
    ["vote 7", { values: "7 7r 7 -", votes: "--7-", trustees: { 3: OFFLINE } }],
    ["vote 7", { values: "7 7 7 7", settledMs: 0 }],
    ["votes t-2 t-3", { values: "7 7r 7r -", votes: "7---" }],
    ["abort", { values: "7 7r 7r 7r", attempt: { isAborted: true } }],
    ["chain", { values: "7 7 7 -", votes: "777-" }],
  ])("%#: %s", (expected, scene) => {
    expect(does(ASKED, scene)).toBe(expected);
  });

  test("it never votes against t others, and joins t that have its value", () => {
    expect(does(READY, { values: "7 7r 7r 7r", votes: "-888" })).toBe("chain");
    expect(does(READY, { values: "7 7r 7r -", attempt: { claim: OTHER } })).toBe("chain");
    expect(does(ASKED, { values: "7 - - -", votes: "-777", settledMs: 0 })).toBe("vote 7");
  });

  test("later dissent does not take readiness back, but a correction and the attempt's end do", () => {
    expect(does(READY, { values: "7 7r 7r 8" })).toBe("vote 7");
    expect(unwrap(ask(READY, OTHER, OURS)).isReady).toBe(false);
    expect(preVoteOf(withdrawQuestion(READY, null, 0))).toMatchObject({
      value: null,
      isReady: false,
    });
    expect(TIMED_OUT).toMatchObject({ attempt: 2, isReady: false });
  });

  test("a vote that the tally lacks is repeated only with t ready trustees", () => {
    const attempt = { ownVote: { value: OURS, isInTally: false } };
    expect(does(ASKED, { values: "7 7r 7r -", attempt })).toBe("vote 7");
    expect(does(ASKED, { values: "7 - - -", attempt })).toBe("values t-2 t-3 t-4");
    expect(does(ASKED, { values: "7 8r 8r 8r", attempt })).toBe("correction t-2 t-3 t-4");
  });

  test("whatever the others say, a new vote is for its own value, which t trustees have", async () => {
    const word = fc.constantFrom("-", "w", "7", "7r", "8", "8r");
    const scene = fc.record({
      values: fc.array(word, { minLength: 4, maxLength: 4 }).map((words) => words.join(" ")),
      votes: fc.stringMatching(/^-[-78]{3}$/),
      charter: fc.constantFrom(FOUR, QUARANTINE),
    });
    await forAll(1_000, scene, (one) => {
      const step = does(ASKED, one);
      if (!step.startsWith("vote ")) return;
      const has = (word: string, i: number): boolean =>
        word.startsWith("7") || one.votes[i] === "7";
      expect(step).toBe("vote 7");
      expect(
        one.values.split(" ").filter((word, i) => i === 0 || has(word, i)).length,
      ).toBeGreaterThan(2);
    });
  });
});

describe("an early vote", () => {
  const confirmed = (scene: Scene): string =>
    does(confirmQuestion(after(ASKED, scene)) ?? ASKED, scene);

  test("only t − 1 others vote beside it, by the charter's order", () => {
    const scene = { values: "7r 7r 7r -", votes: "---8" };
    expect([1, 2, 3].map((self) => confirmed({ ...scene, self }))).toEqual([
      "vote 7",
      "vote 7",
      "timeout t-4",
    ]);
  });

  test("a later trustee stands in for one that can't vote, until the deadline has started", () => {
    const scene = { values: "- 7r 7r 7r 7r 7r -", votes: "------8", self: 5, charter: SEVEN };
    expect(confirmed(scene)).toBe("vote 7");
    expect(confirmed({ ...scene, values: "7 7r 7r 7r 7r 7r -" })).toBe("timeout t-7");
    expect(confirmed({ ...scene, votes: "-77---8" })).toBe("timeout t-7");
  });

  test("it is announced with a correction, and awaited for a bounded time", () => {
    const corrected = unwrap(ask(READY, OTHER, OURS, { voteOn: () => OURS }));
    expect(preVoteOf(corrected)).toMatchObject({ value: OTHER, earlyVote: OURS, correctedOn: 1 });
    const scene = { values: "7r 7r 7r 7r", preVotes: { 4: { earlyVote: OTHER } } };
    expect(does(ASKED, { ...scene, settledMs: 5_000 })).toBe("settling");
    expect(does(ASKED, scene)).toBe("vote 7");
  });

  test("a lost one is repeated only if the attempt could never end without it", () => {
    const corrected = { ...ASKED, correctedOn: 1 };
    const attempt = { ownVote: { value: OTHER, isInTally: false } };
    const scene = { values: "7 7r 7r - -", votes: "-77--", charter: charterOf(5, 3), attempt };
    expect(does(corrected, scene)).toBe("vote 8");
    expect(does(corrected, { ...scene, values: "7 7r 7r 7r -" })).toBe("votes t-4");
  });

  test("it completes no value once its author has corrected that, or may have", () => {
    const confirmed = { ...READY, confirmed: [nodeOf(2)] };
    expect(does(confirmed, { values: "7 8 7r -", votes: "-7--" })).toBe("values t-4");
    const trustees = { 2: OFFLINE };
    expect(does(READY, { values: "7 - 7r -", votes: "-7--", trustees })).toBe("connection t-2");
  });

  test("on a retry it is protected only if more trustees have corrected than can be faulty", () => {
    const retry = { ...TIMED_OUT, pausedAtMs: null };
    const scene = { values: "7r 7r 7r 7r", votes: "77-8", self: 3 };
    const corrected = { correctedOn: 2 };
    expect(does(retry, { ...scene, preVotes: { 4: corrected } })).toBe("vote 7");
    expect(does(retry, { ...scene, preVotes: { 1: corrected, 2: corrected } })).toBe("timeout t-4");
  });
});

describe("disputes", () => {
  test.each<[string, Scene]>([
    ["hold t-4", { values: "7 7r 7r 8" }],
    ["hold t-4", { values: "7 - - 8" }],
    ["hold t-4", { values: "7 7r 7r -", votes: "---8" }],
    ["agreement t-3 t-4", { values: "7 7 8 8" }],
    ["correction t-2 t-3 t-4", { values: "7 8 8 8" }],
    ["vote 7", { values: "7 7r 7r 8", charter: QUARANTINE }],
  ])("%#: %s", (expected, scene) => {
    const reviewed = review(ASKED, scene);
    expect([stateOf(reviewed.question), reviewed.does]).toEqual(["disputed", expected]);
  });

  test("a hold ends when the dissenter agrees, withdraws, is removed or is proven faulty", () => {
    const ends: Scene[] = [
      { values: "7 7r 7r 7" },
      { values: "7 7r 7r w" },
      { values: "7 7r 7r", charter: charterOf(3, 3) },
      { values: "7 7r 7r 8", trustees: { 4: { isBanned: true, isFaulty: true } } },
    ];
    for (const scene of ends) expect(does(HELD, scene)).toBe("vote 7");
    expect(unwrap(ask(HELD, OTHER, OURS)).dissent).toEqual([]);
  });

  test("no absence, expiry, minority ban, older vote or new attempt ends it", () => {
    const stays: Scene[] = [
      { values: "7 7r 7r -", trustees: { 4: OFFLINE } },
      { values: "7 7r 7r 8", preVotes: { 4: { hasGivenUp: true } } },
      { values: "7 7r 7r -", trustees: { 4: BANNED } },
      { values: "7 7r 7r -", votes: "---7" },
    ];
    for (const scene of stays) expect(does(HELD, scene)).toBe("hold t-4");
    expect(holdersOf(afterAbort(HELD, { values: "7 7 7 -" }))).toEqual([nodeOf(4)]);
  });

  test("a confirmation needs a dispute, outlasts attempts and flips, and lapses with the value", () => {
    expect(confirmQuestion(ASKED)).toBeNull();
    const confirmed = confirmQuestion(HELD)!;
    expect(confirmQuestion(confirmed)).toBe(confirmed);
    expect(does(confirmed, { values: "7 7r 7r 9" })).toBe("vote 7");
    expect(holdersOf(afterAbort(confirmed, { values: "7 7 7 8" }))).toEqual([]);
    const changedTwice = unwrap(ask(unwrap(ask(confirmed, valueOf(9), OURS)), OURS, valueOf(9)));
    expect(does(changedTwice, { values: "7 7r 7r 8" })).toBe("hold t-4");
  });

  test("a new dissenter holds a confirmed question again", () => {
    const confirmed = confirmQuestion(after(ASKED, { values: "7 - - - - - 8", charter: SEVEN }))!;
    expect(does(confirmed, { values: "7 7r 7r 7r 7r 9 8", charter: SEVEN })).toBe("hold t-6");
  });

  test("an outlier holds only the questions that were asked before it became one", () => {
    const scene = { values: "7 7r 7r 8", trustees: { 4: { isOutlier: true } } };
    const later = unwrap(ask(undefined, OURS, undefined, { outliers: [nodeOf(4)] }));
    expect(does(ASKED, scene)).toBe("hold t-4");
    expect(does(later, scene)).toBe("vote 7");
    expect(does(later, { ...scene, values: "7 7r - 7r" })).toBe("vote 7");
    const heldAgain = after(later, { values: scene.values });
    expect(does(heldAgain, scene)).toBe("hold t-4");
  });

  test("a trustee becomes an outlier only against t equal values, also at its own node", () => {
    const outliers = (scene: Scene) => outliersOn(after(ASKED, scene), factsOf(ASKED, scene));
    expect(outliers({ values: "7 7 - 8" })).toEqual([]);
    expect(outliers({ values: "7 7 7 8" })).toEqual([nodeOf(4)]);
    expect(outliers({ values: "7 7 7 7", votes: "---8" })).toEqual([nodeOf(4)]);
    expect(outliers({ values: "7 8 8 8" })).toEqual([nodeOf(1)]);
    expect(blockersOf(HELD, nodeOf(1), 3)).toEqual([nodeOf(4)]);
    expect(blockersOf(after(ASKED, { values: "7 8 8 8" }), nodeOf(1), 3)).toEqual([nodeOf(1)]);
  });
});

describe("retries", () => {
  test("only a final abort opens the next attempt, and the last one exhausts the question", () => {
    expect(after(READY, { values: "7 7 7 -", attempt: { isAborted: true } }).attempt).toBe(1);
    const last = afterAbort({ ...READY, attempt: 64 }, { values: "7 - - -" });
    expect([stateOf(last), isAlarming(last)]).toEqual(["exhausted", true]);
  });

  test("a missing trustee's return ends a pause once, and so does a running deadline", () => {
    const scene = { values: "7 7r 7r -" };
    expect(does(TIMED_OUT, { ...scene, trustees: { 3: OFFLINE } })).toBe("pause");
    const resumed = review(TIMED_OUT, scene);
    expect(resumed.does).toBe("vote 7");
    const again = afterAbort(resumed.question, { ...scene, votes: "77--" });
    expect(does(again, scene)).toBe("pause");
    expect(does(again, { ...scene, votes: "-77-" })).toBe("vote 7");
    expect(does(again, { ...scene, nowMs: pauseMs(3, MONTH_MS) })).toBe("vote 7");
    expect(does({ ...again, pausedAtMs: MONTH_MS }, scene)).toBe("vote 7");
  });

  test.each([60_000, MONTH_MS, 12 * MONTH_MS])(
    "the pauses outlast %i ms, even without the sixteen longest",
    (lifetimeMs) => {
      const pauses = Array.from({ length: 47 }, (_, i) => pauseMs(i + 2, lifetimeMs));
      expect(pauses.reduce((sum, ms) => sum + ms)).toBeGreaterThan(lifetimeMs);
    },
  );
});

describe("requests", () => {
  test("a second value must name the one that it replaces, so an old request undoes nothing", () => {
    const given = (value: Value) => ({ ok: false, error: { kind: "VALUE_GIVEN", value } });
    expect(ask(ASKED, OTHER)).toEqual(given(OURS));
    expect(ask(ASKED, OTHER, valueOf(9))).toEqual(given(OURS));
    const corrected = unwrap(ask(ASKED, OTHER, OURS));
    expect(unwrap(ask(corrected, OTHER, OURS))).toBe(corrected);
    expect(ask(corrected, OURS)).toEqual(given(OTHER));
  });

  test("after the loss of the file, the newest vote counts as the given value", () => {
    const votes = {
      isAbortFinal: (attempt: number) => attempt === 1,
      voteOn: (attempt: number) => (attempt === 2 ? OTHER : OURS),
    };
    expect(ask(undefined, OURS, undefined, votes)).toMatchObject({ error: { value: OTHER } });
    expect(unwrap(ask(undefined, OTHER, undefined, votes)).correctedOn).toBe(1);
    expect(unwrap(ask(undefined, OURS, OTHER, votes)).correctedOn).toBe(2);
    const askedAgain = unwrap(ask(undefined, OTHER, undefined, votes));
    expect(unwrap(ask(askedAgain, valueOf(9), OTHER, votes)).correctedOn).toBe(2);
  });

  test("a vote that is newer than the stored value replaces it, but no older vote does", () => {
    const scene = { values: "7 - - -", votes: "8---" };
    expect(after(ASKED, scene).value).toBe(OTHER);
    expect(after({ ...ASKED, correctedOn: 1 }, scene).value).toBe(OURS);
  });

  test("asking again resumes a question that was withdrawn or has expired", () => {
    for (const stopped of [withdrawQuestion(ASKED, null, 0), atTime(ASKED, MONTH_MS)]) {
      const resumed = unwrap(ask(stopped, OURS, undefined, { nowMs: MONTH_MS }));
      expect([stateOf(resumed), resumed.expiresAtMs]).toEqual(["waiting", 2 * MONTH_MS]);
    }
  });

  test("an expiry raises an alarm, and ends with the clock's error", () => {
    const expired = atTime(READY, 100 * MONTH_MS);
    expect([stateOf(expired), isAlarming(expired)]).toEqual(["expired", true]);
    expect(preVoteOf(expired)).toMatchObject({ value: OURS, hasGivenUp: true, isReady: false });
    expect(stateOf(atTime(expired, 1_000))).toBe("waiting");
    expect(does(atTime(expired, 1_000), { values: "7 7r 7r 8" })).toBe("hold t-4");
  });
});

describe("results", () => {
  const ANSWERED = withRecord(ASKED, { attempt: 2, value: OURS }, 0);

  test("the first record stays the result, and a second one raises an alarm", () => {
    const twice = withRecord(ANSWERED, { attempt: 1, value: OTHER }, 0);
    expect([twice.result, stateOf(twice)]).toEqual([ANSWERED.result, "answered"]);
    expect([isAlarming(ANSWERED), isAlarming(twice)]).toEqual([false, true]);
  });

  test("a correction ends an overruled value, also after a withdrawal", () => {
    const withdrawn = withdrawQuestion(ASKED, null, 0);
    const overruled = withRecord(withdrawn, { attempt: 1, value: OTHER }, 0);
    expect([stateOf(overruled), preVoteOf(overruled).value]).toEqual(["overruled", null]);
    const corrected = unwrap(ask(overruled, OTHER, OURS));
    expect([stateOf(corrected), preVoteOf(corrected).value]).toEqual(["answered", OTHER]);
  });

  test("a late value that differs raises an alarm until it is corrected", () => {
    const differing = withLateValue(ANSWERED, nodeOf(4), OTHER, 5);
    expect([isAlarming(differing), differing.changedAtMs]).toEqual([true, 5]);
    expect(withLateValue(differing, nodeOf(4), valueOf(9), 6).changedAtMs).toBe(5);
    expect(withLateValue(differing, nodeOf(3), OTHER, 6).changedAtMs).toBe(6);
    expect(isAlarming(withLateValue(differing, nodeOf(4), OURS, 6))).toBe(false);
    expect(withLateValue(ANSWERED, nodeOf(4), OURS, 6)).toBe(ANSWERED);
  });
});

describe("beside release 0.7.0", () => {
  const trustees = { 3: OLD, 4: OLD };

  test("every node votes on attempt 1 at once, also its dissent, until a value is claimed", () => {
    expect(does(ASKED, { values: "7 - - -", trustees })).toBe("vote 7");
    expect(does(ASKED, { values: "7 - - -", votes: "-888", trustees })).toBe("vote 7");
    expect(does(ASKED, { values: "7 - - -", attempt: { claim: OTHER }, trustees })).toBe("chain");
  });

  test("a held question gets that vote only as dissent", () => {
    expect(does(HELD, { values: "7 7 - -", votes: "--7-", trustees })).toBe("hold t-4");
    expect(does(HELD, { values: "7 7 - -", votes: "---8", trustees })).toBe("vote 7");
  });

  test("after a timeout, its voter counts as ready while it is connected", () => {
    const timedOut = afterAbort(ASKED, { values: "7 - - -", votes: "7-7-", trustees });
    const scene = { values: "7 7r - -", nowMs: 1_000 };
    expect(does(timedOut, { ...scene, trustees })).toBe("vote 7");
    expect(does(timedOut, { ...scene, trustees: { 3: { ...OLD, ...OFFLINE } } })).toBe(
      "connection t-3",
    );
  });

  test("after differing votes, it counts only once it has voted again", () => {
    const split = afterAbort(ASKED, { values: "7 7 - -", votes: "7778", trustees });
    const scene = { values: "7 7r - -", nowMs: 1_000, trustees };
    expect(does(split, scene)).toBe("hold t-4");
    expect(does(confirmQuestion(split)!, scene)).toBe("oldRelease t-3");
    expect(does(split, { ...scene, votes: "---7" })).toBe("vote 7");
  });

  test("a dispute that it stored stays held, under either policy, until all values are equal", () => {
    const stored = { ...TIMED_OUT, pausedAtMs: null, isOldDispute: true };
    const held = review(stored, { values: "7 7r 7r -", charter: QUARANTINE });
    expect(held.does).toBe("hold t-4");
    expect(does(held.question, { values: "7 7r 7r 7" })).toBe("vote 7");
  });
});

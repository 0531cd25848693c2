import { describe, expect, test } from "vitest";
import { trustee } from "../testing/fixtures.ts";
import {
  charter,
  OPENED,
  signed,
  storedVotes,
  THREE_OF_FOUR,
  TX,
  verified,
  verify,
  words,
} from "../testing/votes.ts";
import { voteToJson } from "../vote/vote-json.ts";
import { decideClaim, decideConfirm } from "./claim.ts";
import { decide } from "./decide.ts";
import { addViolation, applyWrites, emptySnapshot } from "./tally.ts";

// The rows cite docs/reference/rules.md.

const LENIENT = { policy: "quarantine-and-continue" } as const;
const QUARANTINE = charter(3, 4, LENIENT);
const TWO_OF_FOUR = charter(2, 4);
const ABORTED = "ABORTED_BYZANTINE";
const REACHED = "THRESHOLD_REACHED";

/**
 * Runs a story on one id, and describes its last commit and the id after it. Commits are separated
 * by "|", and happen at 1 s, 2 s and so on. "2=7" is t-2's vote for 7. "PROOF:2" and "OPINION:2" ban
 * t-2, and "free:2" ends the ban. "trouble" says that the store was unwritable.
 */
function run(story: string, set = THREE_OF_FOUR, stored = {}, lastVotes = []) {
  const violations = new Map(stored.violations);
  const bans = new Map();
  let snapshot = { ...emptySnapshot(TX), ...stored, violations };
  let last;
  const commits = story.split("|").map(words);
  for (const [i, commit] of commits.entries()) {
    for (const [grade, number] of commit.map((word) => word.split(":"))) {
      if (grade === "free") bans.delete(trustee(Number(number)).peerId);
      else if (number) bans.set(trustee(Number(number)).peerId, grade);
    }
    if (commit.includes("claim"))
      snapshot = applyWrites(snapshot, decideClaim(snapshot, set, verify).writes);
    if (commit.includes("confirm"))
      snapshot = applyWrites(snapshot, decideConfirm(snapshot, { txHash: "", blockNumber: "1" }));
    const votes = commit.filter((word) => word.includes("=")).map((word) => verified(word, set));
    const input = {
      votes: i === commits.length - 1 ? [...votes, ...lastVotes] : votes,
      nowMs: 1_000 * (i + 1),
      deadlinePassed: commit.includes("deadline"),
      ...(commit.includes("trouble") && { storeTrouble: true }),
    };
    last = decide(snapshot, input, { set, bans, verify });
    if (last.writes === null) continue;
    snapshot = applyWrites(snapshot, last.writes);
    for (const { nodeId, type } of last.writes.violations) addViolation(violations, nodeId, type);
    for (const { peerId, grade } of last.writes.bans) bans.set(peerId, grade);
  }
  const { writes } = last;
  return {
    ...snapshot.record,
    ...last,
    status: snapshot.status,
    outcomes: last.outcomes.map(({ kind }) => kind).join(" "),
    counts: writes && [...writes.counts].map(([value, count]) => `${count} for ${value}`).sort(),
    accused: (writes?.violations ?? []).map(({ nodeId, type }) => `${nodeId} ${type}`),
    banned: (writes?.bans ?? []).map(({ nodeId, grade }) => `${nodeId} ${grade}`),
  };
}

const NO_BLAME = { accused: [], banned: [], offenders: [] };
const UNCHANGED = { writes: null, outage: false, more: false };
const aborted = (reason: string) => ({ status: ABORTED, reason, value: null, unanimous: false });
const reached = (value: bigint) => ({ status: REACHED, value, reason: null });
const COLLECTING = { status: "COLLECTING", value: null, reason: null, thresholdAtMs: null };

function check([, story, expected, set]): void {
  expect(run(story, set)).toMatchObject(expected);
}

describe("rule 1", () => {
  const doubled = { accused: ["t-1 DOUBLE_VOTING"], banned: ["t-1 PROOF"], offenders: ["t-1"] };
  test.for([
    ["no vote opens no id", "", { ...UNCHANGED, status: null }],
    ["a first vote opens the id", "1=7", { ...OPENED, outcomes: "RECORDED", counts: ["1 for 7"] }],
    ["a repeated vote changes nothing", "1=7 | 1=7", { ...UNCHANGED, outcomes: "DUPLICATE" }],
    ["a repeat in one commit counts once", "1=7 1=7", { counts: ["1 for 7"] }],
    ["only the counters of new votes are written", "1=7 2=8 | 3=7", { counts: ["2 for 7"] }],
    ["a vote may leave the record as it is", "1=7 2=8 | 3=7", { writes: { record: null } }],
    ["a second value is a double vote", "1=7 | 1=8", { ...doubled, outcomes: "EQUIVOCATION" }],
    ["before version 3, a double vote aborts even a lone id", "1=7 1=8", aborted("DOUBLE_VOTING")],
    ["a third value proves nothing new", "1=7 1=8 | 1=9", UNCHANGED],
    ["offenders are listed in order", "2=7 2=8 1=7 1=8", { offenders: ["t-1", "t-2"] }],
    ["neither vote counts", "1=7 2=7 3=7 | 1=8", { ...COLLECTING, ...doubled }, QUARANTINE],
    [
      "the others can still reach t",
      "1=7 2=7 3=7 | 1=8 | 4=7",
      { ...reached(7n), thresholdAtMs: 3_000, unanimous: false },
      QUARANTINE,
    ],
  ])("%s", check);
});

describe("rule 7", () => {
  const set = charter(3, 4, { version: 3 });
  const lone = { ...COLLECTING, deadlineAtMs: null, excluded: ["t-4"] };
  const result = { ...reached(7n), ...NO_BLAME, excluded: ["t-4"], unanimous: true };
  test.for([
    ["a double vote on a lone id only bans", "4=7 | 4=8", { ...lone, banned: ["t-4 PROOF"] }],
    ["so it does in the id's first commit", "4=7 4=8", { ...lone, banned: ["t-4 PROOF"] }],
    ["the others then get their result", "4=7 4=8 | 1=7 2=7 3=7", result],
    ["a double vote aborts an id with a deadline", "4=7 1=7 | 4=8", aborted("DOUBLE_VOTING")],
    ["a commit's votes come before its bans", "4=7 | 4=8 1=7", aborted("DOUBLE_VOTING")],
    ["a ban for another id excludes", "4=8 | PROOF:4 1=7 2=7 3=7", result],
    [
      "an exclusion alone is written",
      "4=8 | OPINION:4",
      { writes: { record: { excluded: ["t-4"] } } },
    ],
    ["it is written once", "4=8 | OPINION:4 | ", UNCHANGED],
    ["a later ban does not exclude", "4=8 1=7 | PROOF:4 2=7 3=7", aborted("MINORITY_VOTE")],
    ["a later ban leaves a vote valid", "4=7 1=7 | PROOF:4 2=7", { ...reached(7n), excluded: [] }],
    ["an excluded vote starts no deadline", "4=7 | PROOF:4 1=7 | deadline", lone],
    ["it helps no value to t", "4=7 | PROOF:4 1=7 2=7", { ...COLLECTING, deadlineAtMs: 32_000 }],
    ["it stays in its counter", "4=7 | PROOF:4 1=7", { counts: ["2 for 7"] }],
    ["an exclusion outlasts the ban", "4=8 | OPINION:4 | free:4 1=7 2=7 3=7", result],
    ["a new vote is then refused", "OPINION:4 1=7 | free:4 4=7", { outcomes: "BANNED" }],
    ["nor is it awaited", "OPINION:4 1=7 | free:4 2=8", aborted("SPLIT_VOTE")],
    [
      "its absence is no silence",
      "OPINION:4 1=7 | free:4 2=7 3=7 | deadline",
      { ...result, absent: [] },
    ],
    [
      "its second value bans it, and aborts nothing",
      "4=7 | OPINION:4 1=7 2=7 3=7 | 4=8",
      { ...reached(7n), banned: ["t-4 PROOF"] },
    ],
    ["an id without a ban excludes no trustee", "1=7 2=7 3=7", { ...reached(7n), excluded: [] }],
  ])("%s", (row) => check([...row, set]));

  test("a second ban excludes while the id is lone without the first trustee", () => {
    const story = "6=8 7=8 | PROOF:7 1=7 | PROOF:6 2=7 3=7 4=7 5=7";
    const expected = { ...reached(7n), excluded: ["t-6", "t-7"] };
    expect(run(story, charter(5, 7, { version: 3 }))).toMatchObject(expected);
  });

  test("a double vote that was recorded before the id opened excludes", () => {
    const violations = [["t-4", new Set(["DOUBLE_VOTING"])]];
    expect(run("1=7 2=7 3=7", set, { violations })).toMatchObject(result);
  });

  test("version 2 excludes no trustee", () => {
    const story = "4=8 | PROOF:4 1=7 2=7 3=7";
    expect(run(story, charter(3, 4, { version: 2 }))).toMatchObject(aborted("MINORITY_VOTE"));
  });
});

describe("rules 2 and 6, and R6", () => {
  const dissent = { accused: ["t-4 MINORITY_VOTE"], banned: ["t-4 OPINION"], offenders: ["t-4"] };
  const punished = { ...aborted("MINORITY_VOTE"), ...dissent, more: false };
  test.for([
    ["dissent after t votes aborts", "1=7 2=7 3=7 | 4=8", { ...punished, thresholdAtMs: null }],
    ["dissent before t votes aborts", "4=8 | 1=7 2=7 3=7", punished],
    ["no vote is a minority before t agree", "1=7 2=7 4=8", { ...COLLECTING, ...NO_BLAME }],
    ["a dissenter is accused once", "1=7 2=7 3=7 4=8 | 4=8", UNCHANGED],
    ["quarantine continues", "1=7 2=7 3=7 4=8", { ...reached(7n), ...dissent }, QUARANTINE],
    [
      "where t ≤ N/2, dissent aborts without a ban",
      "1=7 2=7 4=8",
      { ...aborted("MINORITY_VOTE"), ...NO_BLAME },
      TWO_OF_FOUR,
    ],
    ["where t ≤ N/2, t votes suffice", "1=7 2=7", reached(7n), TWO_OF_FOUR],
    ["where t ≤ N/2, two votes may differ", "1=7 2=8", COLLECTING, TWO_OF_FOUR],
    [
      "where t ≤ N/2, quarantine ignores dissent",
      "4=8 1=7 2=7",
      reached(7n),
      charter(2, 4, LENIENT),
    ],
    [
      "two values with t votes abort",
      "1=7 2=7 3=8 4=8",
      { ...aborted("SPLIT_VOTE"), ...NO_BLAME },
      TWO_OF_FOUR,
    ],
  ])("%s", check);

  test("a bad signature does not stop the voting", () => {
    const violations = [["t-4", new Set(["INVALID_SIGNATURE"])]];
    const expected = { ...reached(7n), ...NO_BLAME };
    expect(run("1=7 2=7 3=7", THREE_OF_FOUR, { violations })).toMatchObject(expected);
  });

  test("a commit carries bounded evidence, and the next one carries the rest", () => {
    // Each accusation stores t votes twice. With t = 21, the 800 votes of a commit allow 19.
    const set = charter(21, 41, LENIENT);
    const votes = (count) => Array.from({ length: count }, (_, i) => `${i + 1}=${i < 21 ? 7 : 8}`);
    const stories = [votes(40), votes(41), [...votes(41), "|"]];
    const commits = stories.map((story) => run(story.join(" "), set));
    expect(commits.map(({ accused, more }) => [accused.length, more])).toEqual([
      [19, false],
      [19, true],
      [1, false],
    ]);
  });
});

describe("rule 3 and R5", () => {
  const unanimous = { ...reached(7n), unanimous: true };
  test.for([
    ["t − 1 votes are too few", "1=7 2=7", { ...COLLECTING, unanimous: false, more: false }],
    [
      "t votes reach the threshold, and decide nothing yet",
      "1=7 2=7 | 3=7",
      { ...reached(7n), unanimous: false, thresholdAtMs: 2_000, writes: { decision: null } },
    ],
    [
      "all votes are unanimous",
      "1=7 2=7 3=7 | 4=7",
      { ...unanimous, thresholdAtMs: 1_000, more: false },
    ],
    ["a banned trustee is not awaited", "PROOF:4 1=7 2=7 3=7", { ...unanimous, excluded: ["t-4"] }],
    ["a later ban does not end the wait", "1=7 | PROOF:4 2=7 3=7", { unanimous: false }],
    ["a trustee is awaited after its ban", "OPINION:4 1=7 | free:4 2=7 3=7", { unanimous: false }],
    ["a double vote ends unanimity", "1=7 2=7 3=7 4=7 | 4=8", { unanimous: false }, QUARANTINE],
    [
      "so does the double vote of a trustee that is not awaited",
      "OPINION:4 1=7 | free:4 4=7 4=8 | 2=7 3=7",
      { ...reached(7n), unanimous: false },
      QUARANTINE,
    ],
    [
      "dissent without a violation ends unanimity",
      "1=7 2=7 3=7 4=8",
      { unanimous: false },
      charter(2, 4, LENIENT),
    ],
    [
      "dissent after the claim is punished, and the result remains",
      "1=7 2=7 3=7 | claim 4=8",
      { status: "SUBMITTED", value: 7n, banned: ["t-4 OPINION"], writes: { decision: null } },
    ],
    [
      "so does a confirmed result",
      "1=7 2=7 3=7 | claim confirm 4=8",
      { status: "CONFIRMED", value: 7n, banned: ["t-4 OPINION"] },
    ],
    [
      "a minority is not accused without t votes to show",
      "1=7 2=7 3=7 | claim 1=8 4=8",
      { status: "SUBMITTED", value: 7n, accused: ["t-1 DOUBLE_VOTING"], more: false },
    ],
  ])("%s", check);
});

describe("rule 4", () => {
  const split = { ...aborted("SPLIT_VOTE"), ...NO_BLAME };
  const decision = { kind: "ABORT", reason: "SPLIT_VOTE" };
  test.for([
    ["an id stays open while a value can reach t", "1=7 2=8", COLLECTING],
    ["a split vote aborts without a ban", "1=7 2=8 3=9", { ...split, writes: { decision } }],
    ["an abort is decided once", "1=7 2=8 3=9 | 4=7", { ...split, writes: { decision: null } }],
    ["banned trustees cannot help", "PROOF:3 PROOF:4 1=7 2=7", aborted("QUORUM_UNREACHABLE")],
    ["a lone id does not abort", "PROOF:3 PROOF:4 1=7", COLLECTING],
    [
      "a threshold can become unreachable",
      "1=7 2=7 3=7 | 1=8 2=8",
      aborted("QUORUM_UNREACHABLE"),
      QUARANTINE,
    ],
  ])("%s", check);
});

describe("rule 5 and R7", () => {
  const silent = { absent: ["t-4"], accused: ["t-4 SILENT_FAILURE"], banned: [], outage: false };
  const outage = { ...NO_BLAME, outage: true };
  test.for([
    ["a lone id has no deadline", "1=7 | deadline", { ...UNCHANGED, deadlineAtMs: null }],
    ["the deadline starts with the second vote", "1=7 | 2=7 | 3=7", { deadlineAtMs: 32_000 }],
    ["no trustee is absent before the deadline", "1=7 2=7 3=7", { absent: null, outage: false }],
    [
      "too few votes abort, and are an outage",
      "1=7 2=7 | deadline",
      { ...aborted("SILENT_FAILURE"), ...outage, absent: ["t-3", "t-4"] },
    ],
    [
      "with t votes, the absent are silent but not banned",
      "1=7 2=7 3=7 | deadline",
      { ...reached(7n), ...silent, offenders: [] },
    ],
    ["silence is recorded after the claim too", "1=7 2=7 3=7 | claim deadline", silent],
    ["silence is recorded once", "1=7 2=7 3=7 | deadline | deadline", UNCHANGED],
    ["a late vote does not undo an absence", "1=7 2=7 3=7 deadline | 4=7", { absent: ["t-4"] }],
    ["an unwritable store blames no trustee", "1=7 2=7 3=7 | deadline trouble", outage],
    [
      "a banned trustee is not silent",
      "1=7 2=7 3=7 | PROOF:4 deadline",
      { absent: [], ...NO_BLAME },
    ],
    ["banned trustees count towards an outage", "1=7 2=7 3=7 | PROOF:1 deadline", outage],
    ["an earlier abort blames no absentee", "1=7 2=8 3=9 | deadline", UNCHANGED],
    ["a unanimous id needs no write", "1=7 2=7 3=7 4=7 | deadline", UNCHANGED],
    ["nor does it with a ban", "PROOF:4 1=7 2=7 3=7 | deadline", UNCHANGED],
    ["a trustee whose ban has ended is absent", "OPINION:4 1=7 2=7 3=7 | free:4 deadline", silent],
    [
      "a vote that comes with the deadline is in time",
      "1=7 2=7 3=7 | 4=7 deadline trouble",
      { ...NO_BLAME, absent: [], outage: false },
    ],
    [
      "the deadline of a disputed id is recorded",
      "1=7 2=7 3=7 4=8 | deadline",
      { absent: [] },
      charter(2, 4, LENIENT),
    ],
  ])("%s", check);

  test("the deadline of a unanimous id with a violation is recorded", () => {
    const violations = [["t-4", new Set(["INVALID_SIGNATURE"])]];
    expect(run("1=7 2=7 3=7 4=7 | deadline", THREE_OF_FOUR, { violations }).absent).toEqual([]);
  });
});

describe("R7, R10 and R11", () => {
  test.for([
    ["a banned trustee's vote is refused", "OPINION:1 1=7", { ...UNCHANGED, outcomes: "BANNED" }],
    ["its recorded vote is a duplicate", "1=7 | PROOF:1 1=7", { outcomes: "DUPLICATE" }],
    ["a proof upgrades a ban", "1=7 | OPINION:1 1=8", { banned: ["t-1 PROOF"] }],
    ["also a dissenter's, after the abort", "1=7 2=7 3=7 4=8 | 4=9", { banned: ["t-4 PROOF"] }],
    ["a permanent ban is written once", "1=7 | PROOF:1 1=8", { offenders: ["t-1"], banned: [] }],
    ["an opinion leaves a proof", "4=8 | PROOF:4 1=7 2=7 3=7", { offenders: ["t-4"], banned: [] }],
  ])("%s", check);

  const next = charter(3, 5, { epoch: 2 });
  const rekeyed = charter(1, 1, { epoch: 2, trustees: [trustee(1, 99)] });
  test.for([
    ["a vote under another charter is refused", verified("2=7", next), "WRONG_EPOCH"],
    ["so is one under a rival of the same epoch", verified("2=7", QUARANTINE), "WRONG_EPOCH"],
    ["so is a newcomer's", verified("5=7", next), "WRONG_EPOCH"],
    ["two values are a double vote across epochs", verified("1=8", next), "EQUIVOCATION"],
    ["a name with a new key is another signer", verified("1=8", rekeyed), "WRONG_EPOCH"],
    ["only trustees vote", signed("5=7"), "UNKNOWN_TRUSTEE"],
  ])("%s", ([, vote, outcomes]) => {
    expect(run("1=7 |", THREE_OF_FOUR, {}, [vote])).toMatchObject({ outcomes });
  });

  const json = (text: string) => voteToJson(verified(text), verified(text).peerId);
  const who = { peerId: trustee(4).peerId, nodeId: "t-4" };
  test.for([
    ["DOUBLE_VOTING", "PROOF", "4=7 | 4=8", { first: json("4=7"), second: json("4=8") }],
    [
      "MINORITY_VOTE",
      "OPINION",
      "4=8 | 1=7 2=7 3=7",
      { vote: json("4=8"), threshold: 3, majority: ["1=7", "2=7", "3=7"].map(json) },
    ],
    [
      "SILENT_FAILURE",
      "OPINION",
      "3=7 1=7 2=7 | deadline",
      { nodeId: "t-4", openedAtMs: 1_000, deadlineAtMs: 31_000, voted: ["t-1", "t-2", "t-3"] },
    ],
  ])("%s is recorded as %s, with its evidence", ([type, grade, story, shown]) => {
    const common = { ...who, grade, evidence: { type, ...shown } };
    const { violations, bans } = run(story).writes;
    expect(violations).toEqual([{ ...common, txId: TX, type, detectedAtMs: 2_000 }]);
    const ban = { ...common, reason: type, bannedAtMs: 2_000 };
    expect(bans).toEqual(type === "SILENT_FAILURE" ? [] : [ban]);
  });
});

describe("R2 and R3, with stored data that may be forged", () => {
  const holding = (votes, change = {}) => ({
    status: "COLLECTING",
    record: { ...OPENED, deadlineAtMs: 31_000 },
    votes: typeof votes === "string" ? storedVotes(votes) : new Map(votes),
    ...change,
  });
  const result = { ...OPENED, deadlineAtMs: 31_000, value: 7n, thresholdAtMs: 1 };

  test.for([
    [
      "a forgery frames no trustee, and the real vote replaces it",
      holding("1=8!"),
      "1=7",
      { ...NO_BLAME, outcomes: "RECORDED", counts: ["0 for 8", "1 for 7"] },
    ],
    ["a forgery does not block the same vote", holding("1=7!"), "1=7", { outcomes: "RECORDED" }],
    [
      "a replaced forgery leaves other votes",
      holding("1=8! 2=8"),
      "1=7",
      { counts: ["1 for 7", "1 for 8"] },
    ],
    ["forged dissent aborts nothing", holding("4=8!"), "1=7 2=7 3=7", reached(7n)],
    [
      "forgeries reach no threshold at the deadline",
      holding("1=7 2=7! 3=7!"),
      "deadline",
      COLLECTING,
    ],
    [
      "an id without a real vote has no deadline",
      holding("1=7! 2=7!", { record: null }),
      "deadline",
      UNCHANGED,
    ],
    ["agreeing votes are left for the claim to verify", holding("1=7! 2=7"), "3=7", reached(7n)],
    [
      "so they are at a deadline after the threshold",
      holding("1=7! 2=7 3=7", { status: REACHED, record: result }),
      "deadline",
      reached(7n),
    ],
    ["a forged threshold is undone", holding("1=7", { status: REACHED }), "", COLLECTING],
    ["a missed threshold is restored", holding("1=7 2=7 3=7", { record: result }), "", reached(7n)],
    [
      "votes without a status open nothing",
      holding("1=7 2=7 3=7", { status: null }),
      "",
      UNCHANGED,
    ],
    ["a lost record is written again", holding("1=7", { record: null }), "", OPENED],
    [
      "no abort follows a claim",
      holding("1=7 2=7 3=7", { status: ABORTED, record: result, claim: 7n }),
      "",
      { status: "SUBMITTED", writes: { record: null, decision: null } },
    ],
    [
      "a forged value in the record is not the winner",
      holding("1=7 2=7 3=7", { status: REACHED, record: { ...result, value: 8n } }),
      "",
      reached(7n),
    ],
    [
      "a claimed id without a record judges by its votes",
      holding("1=7 2=7 3=7", { status: "SUBMITTED", record: null }),
      "4=8",
      { status: "SUBMITTED", banned: ["t-4 OPINION"] },
    ],
    ...["SUBMITTED", "CONFIRMED"].map((status) => [
      `a vote for a ${status} value is never a minority vote`,
      holding("1=8 2=8 3=8", { status, record: result }),
      "4=7",
      { status, value: 7n, ...NO_BLAME },
    ]),
    [
      "a lost record is not taken for unanimous",
      holding("1=7 2=7 3=8 4=8", { record: null }),
      "deadline",
      { absent: [] },
    ],
    [
      "a forged reason does not abort a submitted id",
      holding("1=7 2=7 3=7", { status: "SUBMITTED", record: { ...result, reason: "SPLIT_VOTE" } }),
      "4=7",
      { status: "SUBMITTED", writes: { decision: null } },
    ],
    [
      "only trustees are offenders",
      holding("1=7", { violations: [["t-9", new Set(["DOUBLE_VOTING"])]] }),
      "",
      { offenders: [] },
    ],
    [
      "an archived id takes no vote (R13)",
      { decision: { kind: "SUBMIT", value: 7n } },
      "1=8 2=8",
      { ...UNCHANGED, outcomes: "ARCHIVED ARCHIVED" },
    ],
  ])("%s", ([, stored, story, expected]) => {
    expect(run(story, THREE_OF_FOUR, stored)).toMatchObject(expected);
  });

  test.for([
    ["by a third party", "t-5", signed("5=7")],
    ["under another trustee's name", "t-3", signed("4=7")],
    ["for another id", "t-3", signed("3=7", THREE_OF_FOUR, { txId: "tx-2" })],
    ["under another charter", "t-3", signed("3=7", QUARANTINE)],
  ])("a stored vote %s does not count", ([, nodeId, vote]) => {
    const stored = holding([[nodeId, vote]]);
    expect(run("1=7 2=7", THREE_OF_FOUR, stored)).toMatchObject(COLLECTING);
  });
});

test("decide refuses another epoch's charter, and another id's vote", () => {
  expect(() => run("1=7", charter(3, 4, { epoch: 2 }), { record: OPENED })).toThrow();
  const stray = verified("1=7", THREE_OF_FOUR, { txId: "tx-2" });
  expect(() => run("", THREE_OF_FOUR, {}, [stray])).toThrow();
});

test("the steps of a decision are reported in order", () => {
  const steps = [];
  const input = { votes: [verified("1=7")], nowMs: 0, deadlinePassed: false };
  const onStep = (step) => steps.push(step);
  decide(emptySnapshot(TX), input, { set: THREE_OF_FOUR, bans: new Map(), verify, onStep });
  expect(steps).toEqual(["count", "threshold", "byzantine", "aggregate"]);
});

import { expect, test } from "vitest";
import { evidenceOn, judge } from "./judge.ts";

const MINUTE = 60_000;
/** The time of the block that paid or held. All times in the tables are minutes after it. */
const BLOCK_MS = 1_000_000 * MINUTE;
const at = (minutes) => BLOCK_MS + minutes * MINUTE;

const VERIFIED = { kind: "verified" };
const REFUTED = { kind: "refuted", why: "a forgery" };
const UNKNOWN = { kind: "unknown", why: "an outage" };
const absentUntil = (minutes) => ({ kind: "absent", readUntilMs: at(minutes) });

/** By default the delay is a day, so the verification timeout is 15 minutes. */
function judgeAt(evidence, kind, given) {
  const { delay = 1_440, since = 0, now = 0, seen = 0, inVain = 0, resumed = -1 } = given;
  const { guardDelay = delay, isSourceUp = true, isCatchingUp = false } = given;
  const standing = { kind, atMs: at(0), sinceMs: at(since), untilMs: at(since + delay) };
  return judge(evidence, standing, {
    nowMs: at(now),
    resumedAtMs: at(resumed),
    delayMs: guardDelay * MINUTE,
    marginMs: 5 * MINUTE,
    seenMs: at(seen),
    inVainMs: inVain * MINUTE,
    isSourceUp,
    isCatchingUp,
  });
}

test.each([
  ["a genuine payment is verified", VERIFIED, "paid", {}, "verified"],
  ["a genuine hold stays verified after it is undone", VERIFIED, "void", {}, "verified"],
  ["a forged payment is refuted at once", REFUTED, "paid", {}, "refuted"],
  ["a forged hold is refuted at once", REFUTED, "held", {}, "refuted"],
  ["a forgery that is undone is void", REFUTED, "void", {}, "void"],
  ["a resumption excuses an earlier payment", REFUTED, "paid", { resumed: 1 }, "void"],
  ["a resumption excuses no payment of its own block", REFUTED, "paid", { resumed: 0 }, "refuted"],
  ["a resumption excuses no hold", REFUTED, "held", { resumed: 1 }, "refuted"],
  [
    "a deposit that is absent beyond the clocks' margin is refuted",
    absentUntil(6),
    "paid",
    {},
    "refuted",
  ],
  [
    "a deposit that is absent within the margin may still come",
    absentUntil(5),
    "paid",
    {},
    "unverified",
  ],
  [
    "an absent deposit becomes overdue too",
    absentUntil(0),
    "held",
    { now: 720, inVain: 15 },
    "overdue",
  ],
])("%s", (_, evidence, kind, given, expected) => {
  expect(judgeAt(evidence, kind, given).kind).toBe(expected);
});

test("a judgement passes on why the source could not verify a deposit", () => {
  expect(judgeAt(UNKNOWN, "held", {}).why).toContain(UNKNOWN.why);
  expect(judgeAt(UNKNOWN, "held", { now: 720, inVain: 15 }).why).toContain(UNKNOWN.why);
  expect(judgeAt(absentUntil(0), "held", {}).why).toEqual(expect.any(String));
});

/** The minutes until a payment or hold that the source can't verify is overdue. */
function minutesLeft(kind, given) {
  const judgement = judgeAt(UNKNOWN, kind, given);
  if (judgement.kind === "overdue") return "overdue";
  expect(judgement.kind).toBe("unverified");
  return judgement.overdueInMs === null ? "never" : judgement.overdueInMs / MINUTE;
}

const OLD = { now: 9_000, seen: 1_440 };
const CATCHING_UP = { ...OLD, isCatchingUp: true };

test.each([
  ["is overdue after half of its delay and the timeout", { now: 720, inVain: 15 }, "overdue"],
  ["has half of its delay", { now: 719, inVain: 719 }, 1],
  ["has the timeout", { now: 800, inVain: 14 }, 1],
  ["is overdue while the source is down", { now: 720, inVain: 15, isSourceUp: false }, "overdue"],
  ["has a timeout of one minute in its last 15", { now: 1_425, inVain: 0.5 }, 0.5],
  ["has the usual timeout before that", { now: 1_424, inVain: 1 }, 14],
  ["has the usual timeout once it has matured", { now: 1_440, inVain: 1 }, 14],
  ["has a quarter of a short delay as its timeout", { delay: 20, now: 10, inVain: 4 }, 1],
  ["keeps a timeout below a minute near its end", { delay: 2, now: 1.75 }, 0.5],
  ["keeps its delay if the guard's changes", { guardDelay: 20, now: 700, inVain: 700 }, 20],
  ["counts from the restart of its delay", { since: 100, now: 720, inVain: 720 }, 100],
  ["is overdue however old it was when first seen", { ...OLD, seen: 8_000, inVain: 15 }, "overdue"],
  [
    "that had matured gives a watch that catches up half of its delay",
    { ...CATCHING_UP, inVain: 15 },
    705,
  ],
  [
    "that had not matured gives such a watch the timeout",
    { ...CATCHING_UP, seen: 1_439, inVain: 14 },
    1,
  ],
])("an unverified hold %s", (_, given, left) => expect(minutesLeft("held", given)).toBe(left));

test.each([
  ["is overdue after half of the delay and the timeout", { now: 720, inVain: 15 }, "overdue"],
  ["has half of the delay", { now: 719, inVain: 719 }, 1],
  ["has the usual timeout near the delay's end", { now: 1_430, inVain: 14 }, 1],
  ["waits while the source is down", { now: 720, inVain: 15, isSourceUp: false }, Infinity],
  ["is overdue if it was first seen within the delay", { ...OLD, inVain: 15 }, "overdue"],
  ["is never overdue if it was first seen later", { ...OLD, seen: 1_441, inVain: 999 }, "never"],
])("an unverified payment %s", (_, given, left) => expect(minutesLeft("paid", given)).toBe(left));

// The route takes the blocks 7 to 9.
test.each([
  ["verifies a genuine deposit", 1, 8, "verified"],
  ["refutes an invented deposit", 2, 8, "refuted"],
  ["refutes a deposit that displaces another", 0, 8, "refuted"],
  ["refutes a deposit from before the first source block", 1, 6, "refuted"],
  ["refutes a deposit from after the end block", 1, 10, "refuted"],
])("a final receipt %s", (_, ordinal, block, kind) => {
  const evidence = evidenceOn(
    { ordinal, logHash: "0xb" },
    { block, logHashes: ["0xa", "0xb"] },
    7,
    9,
  );
  const why = kind === "refuted" ? expect.stringContaining(String(block)) : undefined;
  expect(evidence).toEqual({ kind, why });
});

import type { Reader } from "./fixtures.ts";
import type { Release } from "./releases.ts";

const MODULE = "platform/src/journals/question-file.ts";
export const OWNER = { cluster: `0x${"9".repeat(64)}` };
const STATES = [
  "waiting",
  "disputed",
  "answered",
  "overruled",
  "withdrawn",
  "expired",
  "exhausted",
];
export const ASKED = {
  value: 2n ** 255n,
  correctedOn: 2,
  attempt: 3,
  isReady: false,
  earlyVote: null,
  earlierVoters: ["ada"],
  pausedAtMs: 4_000,
  returned: [],
  dissent: [],
  confirmed: [],
  outliers: [],
  isOldDispute: false,
  stopped: null,
  result: null,
  secondRecord: null,
  askedAtMs: 6_000,
  expiresAtMs: 7_000,
  changedAtMs: 8_000,
};
const OWN = { attempt: 3, value: ASKED.value };
const OTHER = { attempt: 9, value: 10n };

export async function writeQuestionFile({ load }: Release, path: string): Promise<void> {
  const file = (await load(MODULE)).createQuestionFile(path, OWNER);
  await file.open();
  const dissent = [{ nodeId: "eve", value: 11n, isPreVote: true, holds: true }];
  const outlier = { nodeId: "eve", name: "disputed", sinceMs: 13, hasAgreed: false };
  file.write({
    questions: [
      { ...ASKED, name: "waiting", isReady: true, earlyVote: 14n, returned: ["bob"] },
      { ...ASKED, name: "disputed", dissent, confirmed: ["bob"], outliers: ["cem"] },
      { ...ASKED, name: "answered", result: OWN, secondRecord: OTHER, changedAtMs: 9_000 },
      { ...ASKED, name: "overruled", result: OTHER, changedAtMs: 10_000 },
      { ...ASKED, name: "withdrawn", stopped: "withdrawn", isOldDispute: true },
      { ...ASKED, name: "expired", stopped: "expired" },
      { ...ASKED, name: "exhausted", attempt: 65 },
    ],
    records: [{ name: "unasked", ...OTHER }],
    progress: { position: 11, stamp: 12, hasUnnamed: true },
    notes: { outliers: [outlier], onOldRelease: ["bob"] },
  });
  await file.sync();
  await file.close();
}

/** Opening the file writes its mark. */
export async function writeQuestionMark({ load }: Release, path: string): Promise<void> {
  const file = (await load(MODULE)).createQuestionFile(path.replace(/\.synced$/, ""), OWNER);
  await file.open();
  await file.close();
}

/** What today's code must read where 0.7.0 read this. A reviver for `JSON.parse`. */
export function asMigrated(key: string, value) {
  // An expiry is an alarm too.
  if (key === "votes.journal.questions" && !("notes" in value))
    return { ...value, alarms: ["overruled", "answered", "expired", "exhausted"] };
  if (value?.valueAttempt === undefined) return value;
  const { valueAttempt, reachedAtMs, dispute, verdict: _verdict, tries: _tries, ...kept } = value;
  const isOldDispute = dispute !== null;
  const earlierVoters = isOldDispute ? [] : kept.earlierVoters;
  return {
    ...kept,
    correctedOn: valueAttempt,
    pausedAtMs: reachedAtMs,
    isOldDispute,
    earlierVoters,
  };
}

export const QUESTION_READERS: Readonly<Record<string, Reader>> = {
  "votes.journal.questions": async ({ load }, path) => {
    const { createQuestionFile } = await load(MODULE);
    const file = createQuestionFile(path("made/votes.journal.questions"), OWNER);
    await file.open();
    try {
      return {
        questions: STATES.map((state) => file.list({ states: [state], after: null, limit: 9 })),
        counts: file.counts(),
        alarms: file.alarmsSince(0, 9).map(({ name }) => name),
        records: file.recordsOf("unasked"),
        progress: file.progress(),
        notes: file.notes?.(),
      };
    } finally {
      await file.close();
    }
  },
};

import type { Reader } from "./fixtures.ts";
import type { Release } from "./releases.ts";

const MODULE = "platform/src/journals/question-file.ts";
const OWNER = { cluster: `0x${"9".repeat(64)}` };
const STATES = [
  "waiting",
  "disputed",
  "answered",
  "overruled",
  "withdrawn",
  "expired",
  "exhausted",
];
const ASKED = {
  value: 2n ** 255n,
  valueAttempt: 2,
  attempt: 3,
  verdict: null,
  earlierVoters: ["ada"],
  reachedAtMs: 4_000,
  tries: 5,
  dispute: null,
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
  const verdict = { voters: ["ada", "bob"], dissenters: ["eve"] };
  file.write({
    questions: [
      { ...ASKED, name: "waiting" },
      { ...ASKED, name: "disputed", dispute: "dissent", verdict },
      { ...ASKED, name: "answered", result: OWN, secondRecord: OTHER, changedAtMs: 9_000 },
      { ...ASKED, name: "overruled", result: OTHER, changedAtMs: 10_000 },
      { ...ASKED, name: "withdrawn", stopped: "withdrawn", dispute: "unknown" },
      { ...ASKED, name: "expired", stopped: "expired" },
      { ...ASKED, name: "exhausted", attempt: 65 },
    ],
    records: [{ name: "unasked", ...OTHER }],
    progress: { position: 11, stamp: 12, hasUnnamed: true },
  });
  await file.close();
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
      };
    } finally {
      await file.close();
    }
  },
};

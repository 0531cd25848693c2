import {
  parseNodeId,
  parseQuestionName,
  QUESTION_STATES,
  type Question,
  type QuestionName,
  type QuestionState,
  unwrap,
} from "@quorate/core";
import type { QuestionStore } from "@quorate/core/ports";
import { expect, test } from "vitest";
import { valueOf } from "../builders.ts";

const nameOf = (text: string): QuestionName => unwrap(parseQuestionName(text));
const LARGEST = valueOf(2n ** 256n - 1n);
const ONE = unwrap(parseNodeId("node-1"));
const TWO = unwrap(parseNodeId("node-2"));
const DISSENT = { dissent: [{ nodeId: ONE, value: LARGEST, isPreVote: true, holds: true }] };
const ANSWERED = { result: { attempt: 1, value: valueOf(0n) } };
const OVERRULED = { result: { attempt: 2, value: LARGEST } };

function question(name: string, change: Partial<Question> = {}): Question {
  return {
    name: nameOf(name),
    value: valueOf(0n),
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
    ...change,
  };
}

/**
 * The laws of `QuestionStore`.
 * @param newDisk returns a function that gives another run's store of one new disk each time
 */
export function questionStoreContract(name: string, newDisk: () => () => QuestionStore): void {
  async function opened(next = newDisk()): Promise<QuestionStore> {
    const store = next();
    await store.open();
    return store;
  }

  test(`${name}: a question store keeps every field, the records and the progress over a restart`, async () => {
    const full = question("a".repeat(125), {
      value: LARGEST,
      correctedOn: 3,
      attempt: 65,
      isReady: true,
      earlyVote: valueOf(0n),
      earlierVoters: [TWO, ONE],
      pausedAtMs: 1_800_000_000_001,
      returned: [TWO],
      dissent: [
        { nodeId: ONE, value: valueOf(0n), isPreVote: true, holds: false },
        { nodeId: TWO, value: null, isPreVote: false, holds: true },
      ],
      confirmed: [ONE],
      outliers: [ONE, TWO],
      isOldDispute: true,
      stopped: "expired",
      result: { attempt: 4, value: valueOf(0n) },
      secondRecord: { attempt: 64, value: LARGEST },
      askedAtMs: 1_800_000_000_002,
      expiresAtMs: 1_800_000_000_003,
      changedAtMs: 1_800_000_000_004,
    });
    const held = question("held", { ...DISSENT, correctedOn: 1, earlierVoters: [TWO] });
    const questions = [full, held, question("007"), question("7", { correctedOn: 1 })];
    const late = { attempt: 10, value: LARGEST };
    const early = { attempt: 2, value: valueOf(0n) };
    const unasked = nameOf("job:1");
    const progress = { position: 9, stamp: 2 ** 32 - 1, hasUnnamed: true };
    const disk = newDisk();
    const first = await opened(disk);
    await first.open();
    expect([first.get(full.name), first.progress()]).toEqual([undefined, null]);
    first.write({ questions, records: [{ name: unasked, ...late }], progress });
    first.write({ records: [{ name: unasked, ...early }] });
    first.write({ records: [{ name: unasked, ...late, value: early.value }] });
    first.write({});
    expect(first.get(full.name)).toEqual(full);
    await Promise.all([first.sync(), first.sync()]);
    await first.close();

    const next = await opened(disk);
    expect(questions.map((one) => next.get(one.name))).toEqual(questions);
    expect([next.recordsOf(unasked), next.recordsOf(nameOf("job"))]).toEqual([[early, late], []]);
    const lowest = { ...early, name: unasked };
    expect(next.listRecords(null, 1)).toEqual([lowest]);
    expect(next.listRecords(lowest, 9)).toEqual([{ ...late, name: unasked }]);
    expect([next.get(unasked), next.progress()]).toEqual([undefined, progress]);
    expect(next.counts()).toMatchObject({ waiting: 2, overruled: 1, answered: 0 });
    await next.close();
  });

  test(`${name}: a question store lists and counts each question under its last state`, async () => {
    const store = await opened();
    store.write({ questions: ["b", "a", "B", "c", "d", "e", "f", "g"].map((id) => question(id)) });
    store.write({
      questions: [
        question("a", DISSENT),
        question("c", { stopped: "expired" }),
        question("c", ANSWERED),
        question("d", OVERRULED),
        question("e", { stopped: "withdrawn" }),
        question("f", { attempt: 65 }),
        question("g", { attempt: 2 }),
      ],
    });
    const list = (states: readonly QuestionState[], after: string | null, limit: number): string =>
      store
        .list({ states, after: after === null ? null : nameOf(after), limit })
        .map((one) => one.name)
        .join("");
    expect(list(QUESTION_STATES, null, 100)).toBe("Babcdefg");
    expect(list(["waiting", "disputed"], null, 3)).toBe("Bab");
    expect(list(["waiting", "disputed"], "b", 3)).toBe("g");
    expect([list(["expired"], null, 3), list([], null, 3)]).toEqual(["", ""]);
    expect(store.counts()).toEqual({
      waiting: 3,
      disputed: 1,
      answered: 1,
      overruled: 1,
      withdrawn: 1,
      expired: 0,
      exhausted: 1,
    });
    await store.close();
  });

  test(`${name}: a question store finds the recent alarms, newest first`, async () => {
    const store = await opened();
    store.write({
      questions: [
        question("old", { ...OVERRULED, changedAtMs: 10 }),
        question("overruled", { ...OVERRULED, changedAtMs: 11 }),
        question("twice", { ...ANSWERED, secondRecord: OVERRULED.result, changedAtMs: 13 }),
        question("exhausted", { attempt: 65, changedAtMs: 12 }),
        question("answered", { ...ANSWERED, changedAtMs: 14 }),
        question("disputed", { ...DISSENT, changedAtMs: 15 }),
        question("late", { ...ANSWERED, ...DISSENT, changedAtMs: 16 }),
        question("expired", { stopped: "expired", changedAtMs: 4_000_000_000_000 }),
      ],
    });
    store.write({
      questions: [
        question("corrected", { ...ANSWERED, ...DISSENT, changedAtMs: 17 }),
        question("corrected", { ...ANSWERED, changedAtMs: 17 }),
        question("resumed", { stopped: "expired", changedAtMs: 18 }),
        question("resumed", { changedAtMs: 19 }),
      ],
    });
    const alarms = (limit: number): string[] => store.alarmsSince(10, limit).map((one) => one.name);
    expect(alarms(9)).toEqual(["expired", "late", "twice", "exhausted", "overruled"]);
    // Many alarms of one kind hide none of another.
    const later = (name: string, changedAtMs: number): Question =>
      question(name, { ...ANSWERED, ...DISSENT, changedAtMs });
    store.write({ questions: [later("later", 20), later("latest", 21)] });
    expect(alarms(1)).toEqual(["expired", "latest", "twice", "exhausted", "overruled"]);
    await store.close();
  });

  test(`${name}: a question store keeps its last notes over a restart`, async () => {
    const outlier = { nodeId: ONE, name: nameOf("job"), sinceMs: 5, hasAgreed: true };
    const notes = { outliers: [outlier], onOldRelease: [TWO] };
    const disk = newDisk();
    const first = await opened(disk);
    expect(first.notes()).toEqual({ outliers: [], onOldRelease: [] });
    first.write({ notes: { outliers: [], onOldRelease: [ONE] } });
    first.write({ notes });
    first.write({ questions: [question("job")] });
    await first.sync();
    await first.close();

    const next = await opened(disk);
    expect(next.notes()).toEqual(notes);
    await next.close();
  });
}

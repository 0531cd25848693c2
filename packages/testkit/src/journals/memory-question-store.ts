import {
  type AttemptRecord,
  isAlarming,
  QUESTION_STATES,
  type Question,
  type QuestionName,
  type QuestionState,
  stateOf,
} from "@quorate/core";
import type {
  FeedProgress,
  QuestionStore,
  QuestionWrites,
  TrusteeNotes,
} from "@quorate/core/ports";

export interface MemoryQuestionStore extends QuestionStore {
  /** While set, the disk takes nothing. */
  isFull: boolean;
  /** The next run's store, which lacks the writes since the last `sync`. */
  restarted(): MemoryQuestionStore;
}

const newestFirst = (a: Question, b: Question): number => b.changedAtMs - a.changedAtMs;

/** @param durable the writes that earlier runs have synced */
export function memoryQuestionStore(durable: readonly QuestionWrites[] = []): MemoryQuestionStore {
  const written: QuestionWrites[] = [];
  const questions = new Map<QuestionName, Question>();
  const records = new Map<QuestionName, readonly AttemptRecord[]>();
  let progress: FeedProgress | null = null;
  let notes: TrusteeNotes = { outliers: [], onOldRelease: [] };
  let synced = durable.length;

  function apply(writes: QuestionWrites): void {
    written.push(writes);
    for (const question of writes.questions ?? []) questions.set(question.name, question);
    for (const { name, attempt, value } of writes.records ?? []) {
      const known = records.get(name) ?? [];
      if (known.every((one) => one.attempt !== attempt))
        records.set(name, [...known, { attempt, value }]);
    }
    progress = writes.progress ?? progress;
    notes = writes.notes ?? notes;
  }

  async function sync(): Promise<void> {
    const { length } = written;
    await Promise.resolve();
    synced = Math.max(synced, length);
  }

  durable.forEach(apply);
  return {
    isFull: false,
    restarted: () => memoryQuestionStore(written.slice(0, synced)),
    open: async () => {},
    write(writes) {
      if (this.isFull) throw new Error("the file of questions can't be written: the disk is full");
      apply(writes);
    },
    sync,
    close: sync,
    get: (name) => questions.get(name),
    list: ({ states, after, limit }) =>
      [...questions.values()]
        .filter((one) => states.includes(stateOf(one)) && one.name > (after ?? ""))
        .sort((a, b) => (a.name < b.name ? -1 : 1))
        .slice(0, limit),
    counts: () => {
      const counts = Object.fromEntries(QUESTION_STATES.map((state) => [state, 0]));
      const byState = counts as Record<QuestionState, number>;
      for (const question of questions.values()) byState[stateOf(question)]++;
      return byState;
    },
    alarmsSince: (timeMs, limit) => {
      const alarms = [...questions.values()]
        .filter((one) => isAlarming(one) && one.changedAtMs > timeMs)
        .sort(newestFirst);
      const kinds = Map.groupBy(alarms, (one) => `${stateOf(one)} ${one.secondRecord === null}`);
      return [...kinds.values()].flatMap((some) => some.slice(0, limit)).sort(newestFirst);
    },
    recordsOf: (name) => (records.get(name) ?? []).toSorted((a, b) => a.attempt - b.attempt),
    listRecords: (after, limit) =>
      [...records]
        .filter(([name]) => name >= (after?.name ?? ""))
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .flatMap(([name, some]) =>
          some.toSorted((a, b) => a.attempt - b.attempt).map((record) => ({ ...record, name })),
        )
        .filter(({ name, attempt }) => name !== after?.name || attempt > after.attempt)
        .slice(0, limit),
    progress: () => progress,
    notes: () => notes,
  };
}

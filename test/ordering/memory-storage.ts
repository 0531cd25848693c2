import { emptyJournal, FINALS_MAX } from "@quorate/consensus";
import { type BlockLog, type LogStorage, StateStore } from "@quorate/ordering";
import type { Clock } from "@quorate/ports";

const SYNC_MS = 3;

/** A block log whose syncs take simulated time. */
export class MemoryBlockLog implements BlockLog {
  /** The journal as of the last sync. */
  durableJournal = null;
  readonly #clock: Clock;
  readonly #blocks: string[] = [];
  readonly #notes = new Map();

  constructor(clock: Clock, { isNew }) {
    this.#clock = clock;
    if (isNew) this.note("journal", "", emptyJournal(0));
  }

  loadJournal() {
    return this.notes("journal")[0] ?? null;
  }

  async persist(journal) {
    this.note("journal", "", journal);
    await this.#clock.sleep(SYNC_MS);
    this.sync();
  }

  sync() {
    this.durableJournal = this.loadJournal();
  }

  append(final) {
    this.#blocks.push(JSON.stringify(final));
  }

  from(height: number) {
    return height < 1 ? [] : this.#blocks.slice(height - 1, height - 1 + FINALS_MAX);
  }

  note(kind: string, source: string, value: unknown) {
    this.#notes.set(`${kind} ${source}`, { kind, source, value: structuredClone(value) });
  }

  notes(kind: string, source = "%") {
    return [...this.#notes.values()]
      .filter((note) => note.kind === kind && (source === "%" || note.source === source))
      .map(({ value }) => structuredClone(value));
  }

  close() {}
}

export function memoryStorage(clock: Clock, options = { isNew: true }): LogStorage {
  return { blocks: new MemoryBlockLog(clock, options), state: new StateStore(null) };
}

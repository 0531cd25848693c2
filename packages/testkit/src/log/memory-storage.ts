import {
  type Certified,
  emptyJournal,
  FINALS_MAX,
  type Journal,
} from "@quorate/bft-mode/consensus";
import { type BlockLog, type LogStorage, StateStore } from "@quorate/bft-mode/ordering";
import type { TxId } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";

/** A block log whose syncs take simulated time, and which can lose what is not synced. */
export class MemoryBlockLog implements BlockLog {
  /** The journal as of the last sync. */
  durableJournal: Journal | null = null;
  syncMs = 3;
  readonly #clock: Clock;
  readonly #blocks = new Map<number, string>();
  /** By kind, then by source. */
  readonly #notes = new Map<string, Map<string, unknown>>();
  /** What takes back each write since the last sync, oldest first. */
  readonly #undo: (() => void)[] = [];
  #crashes = 0;

  constructor(clock: Clock, { isNew }: { readonly isNew: boolean }) {
    this.#clock = clock;
    if (isNew) this.#putJournal(emptyJournal(0));
    this.sync();
  }

  get unsyncedWrites(): number {
    return this.#undo.length;
  }

  /** Keeps only the oldest `kept` unsynced writes. A sync that is under way never returns. */
  crash(kept = 0): void {
    this.#crashes++;
    while (this.#undo.length > kept) this.#undo.pop()?.();
  }

  loadJournal(): Journal | null {
    this.sync();
    return structuredClone(this.durableJournal);
  }

  persist(journal: Journal | null): Promise<void> {
    const crashes = this.#crashes;
    this.#putJournal(journal);
    return new Promise<void>((resolve) =>
      this.#clock.schedule(this.syncMs, () => {
        if (crashes !== this.#crashes) return;
        this.sync();
        resolve();
      }),
    );
  }

  sync(): void {
    this.#undo.length = 0;
    this.durableJournal = (this.#notesOf("journal").get("") ?? null) as Journal | null;
  }

  append(final: Certified): void {
    const { height } = final.block;
    if (this.#blocks.has(height)) throw new Error(`block ${height} is stored already`);
    this.#write(this.#blocks, height, JSON.stringify(final));
  }

  from(height: number): string[] {
    const found: string[] = [];
    while (found.length < FINALS_MAX) {
      const block = this.#blocks.get(height + found.length);
      if (block === undefined) break;
      found.push(block);
    }
    return found;
  }

  oldest(): number | null {
    return this.#blocks.size === 0 ? null : Math.min(...this.#blocks.keys());
  }

  prune(height: number): void {
    for (const stored of this.#blocks.keys())
      if (stored < height) this.#write(this.#blocks, stored, undefined);
  }

  note(kind: string, source: string, value: unknown): void {
    this.#write(this.#notesOf(kind), source, structuredClone(value));
  }

  notes<T>(kind: string, source = "%"): T[] {
    return [...this.#notesOf(kind)]
      .filter(([from]) => source === "%" || from === source)
      .map(([, value]) => structuredClone(value) as T);
  }

  close(): void {}

  /** A journal is immutable, so it needs no copy. */
  #putJournal(journal: Journal | null): void {
    this.#write(this.#notesOf("journal"), "", journal);
  }

  #notesOf(kind: string): Map<string, unknown> {
    const notes = this.#notes.get(kind) ?? new Map<string, unknown>();
    this.#notes.set(kind, notes);
    return notes;
  }

  /** @param value undefined deletes */
  #write<Key, Value>(table: Map<Key, Value>, key: Key, value: Value | undefined): void {
    const put = (one: Value | undefined) =>
      one === undefined ? table.delete(key) : table.set(key, one);
    const before = table.get(key);
    this.#undo.push(() => put(before));
    put(value);
  }
}

/** The real state in SQLite, which can lose commits. Each one since the last sync is a savepoint. */
class MemoryState extends StateStore {
  unsyncedWrites = 0;
  #isOpen = false;
  readonly #running = new Map<string, TxId[]>();

  constructor() {
    super(null);
    const { db } = this;
    const commit = db.commit.bind(db);
    const run = db.run.bind(db);
    db.run = (...statement) => {
      this.#running.clear();
      return run(...statement);
    };
    db.begin = () => {
      if (!this.#isOpen) db.run("SAVEPOINT unsynced");
      this.#isOpen = true;
    };
    db.commit = () => {
      if (this.#isOpen) this.unsyncedWrites++;
      this.#isOpen = false;
    };
    db.rollback = () => this.crash(this.unsyncedWrites);
    db.durably = (write) => {
      write();
      db.commit();
      commit();
      this.unsyncedWrites = 0;
    };
  }

  /** Each step of consensus asks this, so the answer is kept until the next write. */
  override running(...query: Parameters<StateStore["running"]>): TxId[] {
    const key = query.join();
    const found = this.#running.get(key) ?? super.running(...query);
    this.#running.set(key, found);
    return found;
  }

  /** Keeps only the oldest `kept` unsynced commits. */
  crash(kept = 0): void {
    for (this.db.commit(); this.unsyncedWrites > kept; this.unsyncedWrites--) {
      this.db.run("ROLLBACK TO unsynced");
      this.db.run("RELEASE unsynced");
    }
  }
}

interface MemoryStorage extends LogStorage {
  readonly blocks: MemoryBlockLog;
  readonly state: MemoryState;
}

export function memoryStorage(clock: Clock, options = { isNew: true }): MemoryStorage {
  return { blocks: new MemoryBlockLog(clock, options), state: new MemoryState() };
}

/**
 * Leaves what a power cut leaves. @returns how many writes are lost
 * @param keep says for each file how many of its unsynced writes have reached the disk
 */
export function crashStorage(
  { blocks, state }: MemoryStorage,
  keep = (_unsynced: number) => 0,
): number {
  let lost = 0;
  for (const file of [blocks, state]) {
    const kept = keep(file.unsyncedWrites);
    lost += file.unsyncedWrites - kept;
    file.crash(kept);
  }
  return lost;
}

import {
  attemptOf,
  isAlarming,
  isOpenQuestion,
  LogPace,
  type Question,
  type QuestionName,
  type QuestionState,
  stateOf,
  type TxId,
} from "@quorate/core";
import type { QuestionStore, QuestionWrites } from "@quorate/core/ports";
import { News } from "@quorate/core/runtime";
import type { Options, Uses } from "../../shared/uses.ts";
import type { AskedQuestions } from "../voting/may-sign.ts";

export interface BookDependencies extends Uses<"clock" | "logger"> {
  readonly store: QuestionStore;
  /** Called after questions were written. They need not be durable yet. */
  readonly onChanged: (changes: readonly QuestionChange[]) => void;
}

export interface QuestionChange {
  readonly question: Question;
  /** Undefined for a new question. */
  readonly before: Question | undefined;
}

const OPEN_STATES = ["waiting", "disputed"] as const;
/** Open questions are loaded in pages of this size, which take a few milliseconds each. */
const LOAD_PAGE = 500;

const WARNINGS: Partial<Record<QuestionState, string>> = {
  disputed: "the trustees' values for a question differ",
  answered: "a trustee's value for a question differs from its result",
  overruled: "a question's result differs from this trustee's value",
  expired: "a question has expired without a result: give its value again to resume it",
  exhausted: "every attempt of a question was aborted: ask it under a new name",
};
const SECOND_RECORD = "two attempts of a question have a record: trustees' keys may be stolen";

/**
 * The only writer of the stored questions. It keeps the open ones in memory, and reads a finished one
 * from the store when it is needed. Reads and writes throw if the store fails, or the node is not running.
 */
export class QuestionBook implements AskedQuestions {
  readonly #deps: BookDependencies;
  readonly #open = new Map<QuestionName, Question>();
  readonly #awaited = new Map<QuestionName, News>();
  /** The questions whose last write may not be durable yet, each with that write's number. */
  readonly #unsynced = new Map<QuestionName, number>();
  #writes = 0;
  readonly #pace = new LogPace();
  #state: "starting" | "running" | "stopping" = "starting";
  /** The last name that `loadPage` has read. */
  #loadedThrough: QuestionName | null = null;
  #isLoaded = false;

  constructor(dependencies: BookDependencies) {
    this.#deps = dependencies;
  }

  /** Opens the store, and reads no question. Call it once the node's journals are open. */
  async open(): Promise<void> {
    await this.#deps.store.open();
    this.#state = "running";
  }

  /** Refuses further requests, and answers those that wait. */
  async close(): Promise<void> {
    this.#state = "stopping";
    this.tellAll();
    await this.#deps.store.close();
  }

  get isRunning(): boolean {
    return this.#state === "running";
  }

  /** The store, for reads. */
  get store(): Omit<QuestionStore, "write" | "open" | "close"> {
    this.requireRunning();
    return this.#deps.store;
  }

  requireRunning(): void {
    if (this.#state !== "running") throw new Error(`the node is ${this.#state}`);
  }

  /** Resolves when the question may have changed, when the node stops, or when the signal aborts. */
  async nextChange(name: QuestionName, options: Options): Promise<void> {
    if (this.#state === "stopping") return;
    const news = this.#awaited.get(name) ?? new News();
    this.#awaited.set(name, news);
    await news.next(options);
    if (!news.isAwaited && this.#awaited.get(name) === news) this.#awaited.delete(name);
  }

  /** Call when any question's view may have changed, as when a lost result has returned. */
  tellAll(): void {
    for (const news of this.#awaited.values()) news.tell();
  }

  nameOf(txId: TxId): QuestionName | null {
    const attempt = attemptOf(txId);
    return (attempt && this.find(attempt.name)?.name) ?? null;
  }

  hasRecord(name: QuestionName): boolean {
    const question = this.find(name);
    return question ? question.result !== null : this.store.recordsOf(name).length > 0;
  }

  has(name: QuestionName): boolean {
    return this.find(name) !== undefined;
  }

  find(name: QuestionName): Question | undefined {
    const { store } = this;
    return this.#open.get(name) ?? store.get(name);
  }

  /** Like `find`, for an open question. An unchanged question is always the same object. */
  findOpen(name: QuestionName): Question | undefined {
    const known = this.#open.get(name);
    if (known !== undefined || this.#isLoaded) return known;
    const stored = this.store.get(name);
    if (stored !== undefined && isOpenQuestion(stored)) this.#open.set(name, stored);
    return this.#open.get(name);
  }

  /** The question, if it is open and in memory. It never throws. */
  peek(name: QuestionName): Question | undefined {
    return this.#open.get(name);
  }

  /** Whether the question is open, or may be among those that are not loaded yet. It never throws. */
  mayBeOpen(name: QuestionName): boolean {
    return this.#open.has(name) || !this.#isLoaded;
  }

  /** Whether the node may have open questions. */
  get hasOpen(): boolean {
    return this.#open.size > 0 || !this.#isLoaded;
  }

  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  /** Just after a start, some may be missing. */
  openQuestions(): Iterable<Question> {
    return this.#open.values();
  }

  /** Loads more of the questions that were open at the start. Returns none once it has all. */
  loadPage(): readonly Question[] {
    if (this.#isLoaded) return [];
    const page = { states: OPEN_STATES, after: this.#loadedThrough, limit: LOAD_PAGE };
    const questions = this.store.list(page);
    for (const one of questions) if (!this.#open.has(one.name)) this.#open.set(one.name, one);
    this.#loadedThrough = questions.at(-1)?.name ?? null;
    this.#isLoaded = questions.length < LOAD_PAGE;
    return questions;
  }

  /** Throws if the store counts other open questions than it has listed. Call it once all are loaded. */
  verifyLoaded(): void {
    const { waiting, disputed } = this.store.counts();
    if (waiting + disputed === this.#open.size) return;
    throw new Error(
      `the file of questions is damaged: it counts ${waiting + disputed} open questions, and its index lists ${this.#open.size}. Stop the node, and run "quorate doctor"`,
    );
  }

  /** If the store throws, nothing has changed. */
  write(writes: Omit<QuestionWrites, "notes">): void {
    this.requireRunning();
    const changes = (writes.questions ?? []).map((question) => ({
      question,
      before: this.find(question.name),
    }));
    this.#deps.store.write(writes);
    this.#writes++;
    for (const change of changes) {
      const { question } = change;
      this.#unsynced.set(question.name, this.#writes);
      this.#warn(change);
      if (isOpenQuestion(question)) this.#open.set(question.name, question);
      else this.#open.delete(question.name);
      this.#awaited.get(question.name)?.tell();
    }
    if (changes.length > 0) this.#deps.onChanged(changes);
  }

  async sync(): Promise<void> {
    const writes = this.#writes;
    await this.store.sync();
    for (const [name, write] of this.#unsynced) if (write <= writes) this.#unsynced.delete(name);
  }

  /** Whether the question's last write would survive a crash. */
  isDurable(name: QuestionName): boolean {
    return !this.#unsynced.has(name);
  }

  /** The time as a question stores it. */
  nowMs(): number {
    return Math.floor(this.#deps.clock.nowMs());
  }

  /** Logs one question of a kind from time to time. The status counts them all. */
  #warn({ question, before }: QuestionChange): void {
    const { logger, clock } = this.#deps;
    const { name, secondRecord } = question;
    const state = stateOf(question);
    if (state !== "disputed" && !isAlarming(question)) return;
    const isKnown =
      before !== undefined &&
      stateOf(before) === state &&
      before.changedAtMs === question.changedAtMs &&
      before.secondRecord === secondRecord;
    const message = secondRecord === null ? WARNINGS[state] : SECOND_RECORD;
    if (isKnown || message === undefined || !this.#pace.isDue(message, clock.monotonicMs())) return;
    logger[secondRecord === null ? "warn" : "error"](message, { question: name });
  }
}

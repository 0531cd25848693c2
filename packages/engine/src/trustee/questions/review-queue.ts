import type { QuestionName } from "@quorate/core";
import { Job, type Running, runTogether } from "@quorate/core/runtime";
import type { Options, Uses } from "../../shared/uses.ts";

export interface ReviewQueueDependencies extends Uses<"clock" | "problems"> {
  /** Returns more of the questions from before this start, or none once it has returned all. */
  readonly load: () => readonly QuestionName[];
  /** Reviews these questions, and removes each from the set. Those that stay are queued again. */
  readonly review: (names: Set<QuestionName>, options: Options) => Promise<void>;
}

/** Maximum questions in one review, whose changes are one transaction. */
const REVIEWED_MAX = { urgent: 512, backlog: 64 } as const;
/** The backlog uses at most a quarter of the time, because every start fills it. */
const REST = { factor: 3, maxMs: 1_000 } as const;
/**
 * A review of this many questions is followed by a pause, unless a full one is due. Otherwise a busy
 * node would review each question once for each trustee's pre-vote, and again for each vote.
 */
const BUSY = { questions: 16, pauseMs: 100 } as const;
/** The minimum interval of the timer, in ms. Each tick walks all questions that have a timer. */
const TICK_MS = 25;

/** Decides when questions are reviewed: at once, after a delay, or as time allows. */
export class ReviewQueue implements Running {
  readonly #deps: ReviewQueueDependencies;
  readonly #urgent = new Set<QuestionName>();
  readonly #backlog = new Set<QuestionName>();
  /** By the monotonic clock. */
  readonly #dueAtMs = new Map<QuestionName, number>();
  #firstDueAtMs = Number.POSITIVE_INFINITY;
  readonly #jobs: Readonly<Record<"urgent" | "backlog" | "timer", Job>>;

  constructor(dependencies: ReviewQueueDependencies) {
    this.#deps = dependencies;
    const jobOf = (
      name: string,
      everyMs: () => number | null,
      work: (options: Options) => Promise<void>,
    ): Job => new Job({ name, everyMs, work, advisory: true }, dependencies);
    this.#jobs = {
      urgent: jobOf(
        "reviewing questions",
        () => (this.#urgent.size > 0 ? 0 : null),
        (options) => this.#reviewUrgent(options),
      ),
      backlog: jobOf(
        "reviewing waiting questions",
        () => (this.#backlog.size > 0 ? 0 : null),
        (options) => this.#reviewBacklog(options),
      ),
      timer: jobOf(
        "timing questions",
        () => this.#untilTickMs(),
        async () => this.#collectDue(),
      ),
    };
  }

  run(options: Options): Promise<void> {
    return runTogether(Object.values(this.#jobs), options);
  }

  add(name: QuestionName): void {
    this.#urgent.add(name);
    this.#jobs.urgent.wake();
  }

  /** Whether a review of the question is due, and has not begun. */
  has(name: QuestionName): boolean {
    return this.#urgent.has(name);
  }

  addToBacklog(name: QuestionName): void {
    this.#backlog.add(name);
    this.#jobs.backlog.wake();
  }

  /** It replaces the question's earlier timer. */
  addAfter(name: QuestionName, delayMs: number): void {
    const atMs = this.#deps.clock.monotonicMs() + delayMs;
    this.#dueAtMs.set(name, atMs);
    if (atMs >= this.#firstDueAtMs) return;
    this.#firstDueAtMs = atMs;
    this.#jobs.timer.wake();
  }

  /** Cancels the question's timer. */
  forget(name: QuestionName): void {
    this.#dueAtMs.delete(name);
  }

  #untilTickMs(): number | null {
    if (this.#firstDueAtMs === Number.POSITIVE_INFINITY) return null;
    const untilDueMs = this.#firstDueAtMs - this.#deps.clock.monotonicMs();
    // Node.js can't set a timer for much more than 24 days.
    return Math.min(86_400_000, Math.max(TICK_MS, untilDueMs));
  }

  #collectDue(): void {
    const nowMs = this.#deps.clock.monotonicMs();
    if (nowMs < this.#firstDueAtMs) return;
    this.#firstDueAtMs = Number.POSITIVE_INFINITY;
    for (const [name, atMs] of this.#dueAtMs) {
      if (atMs > nowMs) this.#firstDueAtMs = Math.min(this.#firstDueAtMs, atMs);
      else if (this.#dueAtMs.delete(name)) this.add(name);
    }
  }

  async #reviewUrgent(options: Options): Promise<void> {
    const isBusy = this.#urgent.size >= BUSY.questions;
    await this.#review(this.#urgent, REVIEWED_MAX.urgent, options);
    if (isBusy && this.#urgent.size < REVIEWED_MAX.urgent)
      await this.#deps.clock.sleep(BUSY.pauseMs, options);
  }

  async #reviewBacklog(options: Options): Promise<void> {
    const { load, clock } = this.#deps;
    const beganMs = clock.monotonicMs();
    for (const name of load()) this.#backlog.add(name);
    if (this.#backlog.size === 0) return;
    await this.#review(this.#backlog, REVIEWED_MAX.backlog, options);
    await clock.sleep(Math.min(REST.maxMs, REST.factor * (clock.monotonicMs() - beganMs)), options);
  }

  /** Reviews the oldest names of a queue. Those whose review fails go to its end. */
  async #review(queue: Set<QuestionName>, limit: number, options: Options): Promise<void> {
    const left = new Set(queue.values().take(limit));
    if (left.size === 0) return;
    for (const name of left) queue.delete(name);
    try {
      await this.#deps.review(left, options);
    } finally {
      for (const name of left) queue.add(name);
    }
  }
}

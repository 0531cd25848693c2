import type { Clock as MonotonicClock } from "@quorate/core/ports";
import { CLOCKS, type Clock, type Marks, NO_MARKS } from "../replicated/clocks.ts";

interface Timer {
  /** The height of the block that started the timer. */
  readonly height: number;
  readonly dueMs: number;
}

/** A timer as it is stored: its height, and the time that it has left in ms. */
export type SavedTimer = readonly [height: number, leftMs: number];

/**
 * Local timers for the settle windows, deadlines and days that blocks start. For any moment, it
 * tells up to which block height each kind of timer has ended.
 */
export class ClockTimers {
  readonly #time: MonotonicClock;
  /** Sorted by height and due time. When a timer ends, all earlier ones have ended too. */
  readonly #timers: Readonly<Record<Clock, Timer[]>> = {
    settle: [{ height: 0, dueMs: -Infinity }],
    deadline: [{ height: 0, dueMs: -Infinity }],
    day: [{ height: 0, dueMs: -Infinity }],
  };

  constructor(time: MonotonicClock) {
    this.#time = time;
  }

  /**
   * Starts a timer. It may end up to 1% late, so that many timers end together and one block
   * reports them all.
   */
  start(clock: Clock, height: number, durationMs: number): void {
    const grainMs = Math.max(1, durationMs / 100);
    const dueMs = Math.ceil((this.#time.monotonicMs() + durationMs) / grainMs) * grainMs;
    this.endAt(clock, height, dueMs);
  }

  /**
   * Makes the timers up to this height end at `atMs`, or with the previous timer if that is later.
   * Does nothing if an existing timer covers the height.
   */
  endAt(clock: Clock, height: number, atMs: number): void {
    const timers = this.#timers[clock];
    const last = timers.at(-1);
    if (last === undefined || height <= last.height) return;
    const dueMs = Math.max(atMs, last.dueMs);
    if (dueMs === last.dueMs) timers.pop();
    timers.push({ height, dueMs });
  }

  save(clock: Clock): SavedTimer[] {
    const nowMs = this.#time.monotonicMs();
    return this.#timers[clock].map(({ height, dueMs }) => [height, Math.max(0, dueMs - nowMs)]);
  }

  dueAfter(nowMs: number): number {
    const next = CLOCKS.map((clock) => this.#timers[clock].find(({ dueMs }) => dueMs > nowMs));
    return Math.min(...next.map((timer) => timer?.dueMs ?? Infinity));
  }

  /** Drops the timers that are needed only for queries about times before `atMs`. */
  forgetBefore(atMs: number): void {
    for (const timers of Object.values(this.#timers))
      while ((timers[1]?.dueMs ?? Infinity) < atMs) timers.shift();
  }

  endedAt(atMs: number): Marks {
    return this.#marksOf(({ dueMs }) => dueMs <= atMs);
  }

  endedBefore(atMs: number): Marks {
    return this.#marksOf(({ dueMs }) => dueMs < atMs);
  }

  #marksOf(hasEnded: (timer: Timer) => boolean): Marks {
    const marks = { ...NO_MARKS };
    for (const clock of CLOCKS) marks[clock] = this.#timers[clock].findLast(hasEnded)?.height ?? 0;
    return marks;
  }
}

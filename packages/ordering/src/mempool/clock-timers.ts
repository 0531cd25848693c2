import type { Clock as MonotonicClock } from "@quorate/ports";
import { CLOCKS, type Clock, type Marks, NO_MARKS } from "../replicated/payload.ts";

interface Timer {
  /** Of the block that started the clock. */
  readonly height: number;
  readonly dueMs: number;
}

/** A timer as it is stored: its height, and the time that it has left in ms. */
export type SavedTimer = readonly [height: number, leftMs: number];

/** For each clock, the height up to which it has ended at any moment. */
export class ClockTimers {
  readonly #time: MonotonicClock;
  /** Sorted. A timer that has ended stands for all before it. */
  readonly #timers: Readonly<Record<Clock, Timer[]>> = {
    settle: [{ height: 0, dueMs: -Infinity }],
    deadline: [{ height: 0, dueMs: -Infinity }],
    day: [{ height: 0, dueMs: -Infinity }],
  };

  constructor(time: MonotonicClock) {
    this.#time = time;
  }

  /** A timer ends up to 1 % late, so that one block ends many. */
  start(clock: Clock, height: number, durationMs: number): void {
    const grainMs = Math.max(1, durationMs / 100);
    const dueMs = Math.ceil((this.#time.monotonicMs() + durationMs) / grainMs) * grainMs;
    this.endAt(clock, height, dueMs);
  }

  /** Does nothing if an earlier timer covers the height. */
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

  /** Drops what only a question about an earlier moment would need. */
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

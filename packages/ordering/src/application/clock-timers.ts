import type { Clock as MonotonicClock } from "@quorate/ports";
import { CLOCKS, type Clock, type Marks, NO_MARKS } from "./payload.ts";

interface Timer {
  /** Of the block that started the clock. */
  readonly height: number;
  readonly dueMs: number;
}

/** When the log's clocks run out at this node. Its blocks report that as marks. */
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
    const timers = this.#timers[clock];
    const grainMs = Math.max(1, durationMs / 100);
    const wantedMs = Math.ceil((this.#time.monotonicMs() + durationMs) / grainMs) * grainMs;
    const dueMs = Math.max(wantedMs, timers.at(-1)?.dueMs ?? 0);
    if (timers.length > 1 && timers.at(-1)?.dueMs === dueMs) timers.pop();
    timers.push({ height, dueMs });
  }

  dueAfter(nowMs: number): number {
    const next = CLOCKS.map((clock) => this.#timers[clock].find(({ dueMs }) => dueMs > nowMs));
    return Math.min(...next.map((timer) => timer?.dueMs ?? Infinity));
  }

  /** Drops what only a question about an earlier moment would need. */
  forgetBefore(atMs: number): void {
    for (const timers of Object.values(this.#timers))
      while ((timers[1]?.dueMs ?? Infinity) <= atMs) timers.shift();
  }

  /** @param reported this node's marks in the log, which it never takes back */
  marksAt(atMs: number, reported: Marks): Marks {
    const marks = { ...NO_MARKS };
    for (const clock of CLOCKS) {
      const ended = this.#timers[clock].findLast(({ dueMs }) => dueMs <= atMs);
      marks[clock] = Math.max(reported[clock], ended?.height ?? 0);
    }
    return marks;
  }
}

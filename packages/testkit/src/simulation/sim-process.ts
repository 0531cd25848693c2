import { assert } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import { type SimClock, sleepOn } from "../clocks.ts";

export interface SimProcessOptions {
  readonly name: string;
  /** How much faster than true time its clocks run: 0.001 is a millisecond in a second. */
  readonly drift?: number;
  /** By how much its wall clock is wrong at present, in ms. */
  readonly skewMs?: () => number;
}

/**
 * One process of a simulation. Whatever happens to it comes in through `enter`: it stands
 * still while it is paused, and does nothing ever again once it was killed: no timer
 * fires, no answer arrives, nothing is cleaned up. So what a crash leaves is what was durable.
 */
export class SimProcess {
  readonly name: string;
  readonly clock: Clock;
  readonly #base: SimClock;
  #state: "running" | "paused" | "dead" = "running";
  #held: (() => void)[] = [];
  #draining = false;
  readonly #ends: (() => void)[] = [];

  constructor(options: SimProcessOptions, dependencies: { readonly clock: SimClock }) {
    this.name = options.name;
    this.#base = dependencies.clock;
    this.clock = processClock(this, dependencies.clock, options);
  }

  get isAlive(): boolean {
    return this.#state !== "dead";
  }

  /** Runs the work in this process: now, or in order once it runs again, or never. */
  enter(work: () => void): void {
    if (this.#state === "dead") return;
    if (this.#state === "paused" || this.#draining) this.#held.push(work);
    else work();
  }

  /** As `enter`, after a time of the world's. @returns cancels it */
  after(ms: number, work: () => void): () => void {
    if (this.#state === "dead") return () => {};
    return this.#base.schedule(ms, () => this.enter(work));
  }

  /** Stands still, as under SIGSTOP or a long garbage collection; the world goes on. */
  pause(): void {
    if (this.#state === "running") this.#state = "paused";
  }

  resume(): void {
    if (this.#state !== "paused") return;
    this.#state = "running";
    this.#drain();
  }

  /** The end, without any last word. */
  kill(): void {
    if (this.#state === "dead") return;
    this.#state = "dead";
    this.#held = [];
    for (const end of this.#ends) end();
  }

  /** What the world does when the process ends: connections break. */
  onEnd(callback: () => void): void {
    assert(this.isAlive, "the process has not ended yet");
    this.#ends.push(callback);
  }

  /** One after the other, each to its next wait, as an event loop does it. */
  #drain(): void {
    this.#draining = this.#held.length > 0;
    if (!this.#draining) return;
    this.#base.schedule(0, () => {
      if (this.#state !== "running") {
        this.#draining = false;
        return;
      }
      this.#held.shift()?.();
      this.#drain();
    });
  }
}

/** A shorter wait could be lost to rounding, and be asked for again at the same moment for ever. */
const TICK_MS = 1e-6;

function processClock(process: SimProcess, base: SimClock, options: SimProcessOptions): Clock {
  const rate = 1 + (options.drift ?? 0);
  const startMs = base.nowMs() - base.monotonicMs();
  const clock: Clock = {
    // Whole milliseconds, as the systems' own wall clocks tell them.
    nowMs: () => Math.floor(startMs + clock.monotonicMs() + (options.skewMs?.() ?? 0)),
    monotonicMs: () => base.monotonicMs() * rate,
    sleep: (ms, abort) => sleepOn(clock, ms, abort),
    schedule: (ms, callback) => {
      let cancelled = false;
      // It may be due while the process is paused, and be cancelled by what it does first when it wakes.
      const cancel = process.after((ms > 0 ? Math.max(ms, TICK_MS) : 0) / rate, () => {
        if (!cancelled) callback();
      });
      return () => {
        cancelled = true;
        cancel();
      };
    },
  };
  return clock;
}

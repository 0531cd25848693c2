import type { Clock } from "@quorate/core/ports";
import { TIMES } from "../../consensus/state.ts";
import { signsReports } from "../replicated/signed-reports.ts";
import type { TallyState } from "../replicated/tally-state.ts";

export interface BlockPaceDependencies {
  readonly clock: Clock;
  readonly tally: Pick<TallyState, "charter">;
  /** The current time between two frames of this node's votes, in ms. */
  readonly frameIntervalMs: () => number;
}

/** The longest interval, in ms. With it, a block still ends well before its round's timeout. */
const INTERVAL_MS_MAX = 400;
/** An idle log saves up this many intervals, so that single ids do not wait. */
const BURST_BLOCKS = 8;

/**
 * Limits a busy log to one block for each frame interval, because each block costs every trustee two
 * packets from every other. A block that is late, as over a slow link, lets the next come sooner.
 */
export class BlockPace {
  readonly #deps: BlockPaceDependencies;
  #dueMs = -Infinity;

  constructor(dependencies: BlockPaceDependencies) {
    this.#deps = dependencies;
  }

  /** When the next block may be proposed, on the monotonic clock. */
  get dueMs(): number {
    return this.#isOn ? this.#dueMs : -Infinity;
  }

  /** The time between two blocks of a busy log, in ms. */
  get intervalMs(): number {
    if (!this.#isOn) return TIMES.pace;
    return Math.max(TIMES.pace, Math.min(this.#deps.frameIntervalMs(), INTERVAL_MS_MAX));
  }

  /** Without signed reports a timer needs f + 1 blocks, so a pace would delay every claim. */
  get #isOn(): boolean {
    return signsReports(this.#deps.tally.charter.rules);
  }

  countBlock(): void {
    const { intervalMs } = this;
    const nowMs = this.#deps.clock.monotonicMs();
    const earliestMs = nowMs - BURST_BLOCKS * intervalMs;
    // Urgent and fetched blocks exceed the pace, and leave no debt.
    this.#dueMs = Math.min(Math.max(this.#dueMs, earliestMs), nowMs) + intervalMs;
  }
}

// Pure rules that detect a stalled endpoint, and a chain without new blocks (a "standstill"). They
// only report endpoints, and never lower a quorum, because the endpoint that is ahead may be the
// faulty one.

/** An endpoint is stalled once it lacks a block that another endpoint has had for this many ms. */
export const STALL_MS = 60_000;
/**
 * A chain is considered stalled after `gaps` times its usual block time without a block, but never
 * before `leastMs`.
 */
const STANDSTILL = { gaps: 20, leastMs: 120_000 } as const;
/**
 * Minimum and maximum number of recent block intervals. Their median is the usual block time, so
 * one long pause does not distort it.
 */
const GAPS_KEPT = { min: 3, max: 15 } as const;
/**
 * How many recent heights are remembered. Returning to one of them is not progress, because a load
 * balancer may alternate between stalled nodes.
 */
const HEIGHTS_KEPT = 8;

/** Each endpoint's newest block, in the order of the configuration. Null if it has not answered. */
export type Heights = readonly (number | null)[];

export interface Stalls {
  /** The indexes of the stalled endpoints. */
  readonly stalled: readonly number[];
  /** How long the quorum has had no new block, in ms. Zero unless that is unusually long. */
  readonly standstillMs: number;
}

export const highestOf = (heights: Heights): number =>
  Math.max(-1, ...heights.map((one) => one ?? -1));

/** The highest block that at least `quorum` endpoints have. Null if too few have answered. */
export function reachedBy(quorum: number, heights: Heights): number | null {
  return heights.filter((one) => one !== null).toSorted((a, b) => b - a)[quorum - 1] ?? null;
}

/** Whether a single endpoint is ahead of a whole quorum. Either side may be the faulty one. */
export function isOneAhead(quorum: number, heights: Heights, { stalled }: Stalls): boolean {
  const answers = heights.filter((height) => height !== null).length;
  return stalled.length >= Math.max(2, quorum) && answers - stalled.length <= 1;
}

export const isStandstill = (stoodMs: number, usualGapMs: number): boolean =>
  stoodMs >= Math.max(STANDSTILL.leastMs, STANDSTILL.gaps * usualGapMs);

/**
 * Detects stalls from a series of polls. It uses the process's own clock, so a false block
 * timestamp can't mislead it.
 */
export class StallHistory {
  readonly #quorum: number;
  /** Each endpoint's last answer. It expires after `STALL_MS`, because it may have been false. */
  #heights: Heights = [];
  #answeredMs: readonly number[] = [];
  /** The highest block at each poll, back to the newest poll that is at least `STALL_MS` old. */
  #tops: { readonly height: number; readonly atMs: number }[] = [];
  /**
   * The quorum's recent heights. `#movedMs` is when the last one arrived, and `#gapsMs` has the
   * intervals per block.
   */
  #reached: number[] = [];
  #movedMs: number;
  #gapsMs: number[] = [];
  #overdueBlock = -1;
  #notedMs: number;

  constructor(quorum: number, startMs: number) {
    this.#quorum = quorum;
    this.#movedMs = startMs;
    this.#notedMs = startMs;
  }

  /** The highest block that some endpoint has had for `STALL_MS`, or -1. */
  get overdueBlock(): number {
    return this.#overdueBlock;
  }

  note(answers: Heights, nowMs: number): Stalls {
    this.#answeredMs = answers.map((height, place) =>
      height === null ? (this.#answeredMs[place] ?? nowMs) : nowMs,
    );
    this.#heights = this.#answeredMs.map((atMs, place) =>
      nowMs - atMs < STALL_MS ? (answers[place] ?? this.#heights[place] ?? null) : null,
    );
    this.#noteProgress(nowMs);
    this.#overdueBlock = this.#noteTop(nowMs);
    const stoodMs = nowMs - this.#movedMs;
    const gapsMs =
      this.#gapsMs.length < GAPS_KEPT.min ? [] : this.#gapsMs.toSorted((a, b) => a - b);
    const usualGapMs = gapsMs[Math.floor((gapsMs.length - 1) / 2)] ?? 0;
    return {
      stalled: answers.flatMap((height, place) =>
        height !== null && height < this.#overdueBlock ? place : [],
      ),
      standstillMs: isStandstill(stoodMs, usualGapMs) ? stoodMs : 0,
    };
  }

  /**
   * @returns the highest block that some endpoint has had at every poll during the last `STALL_MS`
   */
  #noteTop(nowMs: number): number {
    this.#tops.push({ height: highestOf(this.#heights), atMs: nowMs });
    const first = this.#tops.findLastIndex(({ atMs }) => nowMs - atMs >= STALL_MS);
    if (first < 0) return -1;
    this.#tops = this.#tops.slice(first);
    return Math.min(...this.#tops.map(({ height }) => height));
  }

  #noteProgress(nowMs: number): void {
    const height = reachedBy(this.#quorum, this.#heights);
    // An idle process pauses for minutes. One failed poll does not show that no block came meanwhile.
    if (height === null) this.#movedMs += Math.max(0, nowMs - this.#notedMs - STALL_MS);
    this.#notedMs = nowMs;
    if (height === null || this.#reached.includes(height)) return;
    const blocks = height - (this.#reached.at(-1) ?? height);
    if (blocks > 0)
      this.#gapsMs = [...this.#gapsMs, (nowMs - this.#movedMs) / blocks].slice(-GAPS_KEPT.max);
    this.#reached = [...this.#reached, height].slice(-HEIGHTS_KEPT);
    this.#movedMs = nowMs;
  }
}

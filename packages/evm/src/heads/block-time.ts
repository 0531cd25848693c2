// Estimates a chain's block time, which paces the polls of an idle reader. Each doubt results in
// "unknown", for which the reader polls at its normal rate.

import type { BlockRef } from "@quorate/core/ports";

/** How many steps between heads an estimate needs, and how many recent ones it uses. */
const STEPS = { min: 3, max: 8 } as const;
/**
 * The median block time may be this many times the shortest. A less regular chain probably mines
 * on demand, so its next block may come at any moment.
 */
const IRREGULARITY_MAX = 1.5;
/**
 * The longest plausible block time, in ms. Slower regular blocks come from a periodic transaction on
 * a chain that mines on demand, as the watch advises to send every minute.
 */
const BLOCK_MS_MAX = 40_000;
/** The chain no longer has a block time once its head is this many times overdue. */
const OVERDUE_STEPS = 3;
/** Block timestamps that advance more than this many times faster than the local clock are false. */
const SPEED_MAX = 2;

interface Sighting {
  readonly number: number;
  /** The block's timestamp. */
  readonly timeMs: number;
  /** When the block was first seen, by the monotonic clock. */
  readonly seenMs: number;
}

/**
 * The block time according to one endpoint's heads. A head may advance by many blocks in one step,
 * as Ethereum's finalized block does.
 */
export class BlockTime {
  #sightings: readonly Sighting[] = [];

  note(head: BlockRef, nowMs: number): void {
    const number = Number(head.number);
    if (this.#sightings.some((one) => one.number === number)) return;
    const earlier = this.#sightings.filter((one) => one.number < number);
    const sighting = { number, timeMs: 1_000 * Number(head.timestampSeconds), seenMs: nowMs };
    this.#sightings = [...earlier.slice(-STEPS.max), sighting];
  }

  /** The shortest recent block time, in ms. Zero if it is unknown. */
  estimateMs(nowMs: number): number {
    const [first, ...later] = this.#sightings;
    const last = later.at(-1);
    if (first === undefined || last === undefined || later.length < STEPS.min) return 0;
    const steps = later.map((sighting, index) => {
      const before = this.#sightings[index] ?? first;
      return { ms: sighting.timeMs - before.timeMs, blocks: sighting.number - before.number };
    });
    const blockTimesMs = steps.map(({ ms, blocks }) => ms / blocks).sort((a, b) => a - b);
    const shortestMs = blockTimesMs[0] ?? 0;
    const medianMs = blockTimesMs[Math.floor(steps.length / 2)] ?? 0;
    const isRegular = shortestMs > 0 && medianMs <= IRREGULARITY_MAX * shortestMs;
    const isOverdue = nowMs - last.seenMs > OVERDUE_STEPS * Math.max(...steps.map(({ ms }) => ms));
    const isTooFast = last.timeMs - first.timeMs > SPEED_MAX * (last.seenMs - first.seenMs);
    const isPlausible = shortestMs <= BLOCK_MS_MAX && !isTooFast;
    return isRegular && isPlausible && !isOverdue ? shortestMs : 0;
  }
}

/** One chain's poll settings. */
export interface PollSettings {
  /** The interval between polls while there is work, and the shortest one while idle, in ms. */
  readonly pollMs: number;
  /** The longest interval between polls while idle, in ms. Default: `pollMs`. */
  readonly idlePollMs?: number | undefined;
  /** True if the chain makes no empty blocks, and so has no block time. */
  readonly quiet?: boolean | undefined;
}

/** Whether an idle process polls, and checks its health, less often than a busy one. */
export function slowsWhenIdle({ pollMs, idlePollMs = pollMs }: PollSettings): boolean {
  return idlePollMs > pollMs;
}

/**
 * The interval between the polls of an idle reader, in ms. A quorum of endpoints must report a
 * block time at least that long, so one faulty endpoint can't slow the reader down.
 * @param blockTimesMs each endpoint's estimate
 */
export function idleIntervalMs(
  { pollMs, idlePollMs = pollMs, quiet }: PollSettings,
  blockTimesMs: readonly number[],
  quorum: number,
): number {
  if (quiet === true) return pollMs;
  const blockMs = blockTimesMs.toSorted((a, b) => b - a)[quorum - 1] ?? 0;
  return Math.max(pollMs, Math.min(blockMs, idlePollMs));
}

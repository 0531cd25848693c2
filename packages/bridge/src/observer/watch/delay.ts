// Pure rules that check whether a guard delays its held payments long enough for a watch to verify
// them and pause it.

import { formatDuration } from "@quorate/platform/settings/duration";

const HOUR_MS = 3_600_000;

/**
 * The forced-inclusion delay of each rollup: after it, a call sent through the parent chain runs
 * without the sequencer.
 */
const FORCED_INCLUSION_MS = { "OP Stack": 12 * HOUR_MS, Arbitrum: 24 * HOUR_MS } as const;

export interface RouteTimes {
  readonly delayMs: number;
  /** The source's time to finality. */
  readonly finalityMs: number;
  readonly marginMs: number;
  /** The kind of the guard's chain, if it is a known rollup. */
  readonly rollup: keyof typeof FORCED_INCLUSION_MS | null;
}

/**
 * A warning if half of the guard's delay is shorter than a watch may have to wait, or else null.
 */
export function delayProblem({ delayMs, finalityMs, marginMs, rollup }: RouteTimes): string | null {
  const needs = [
    {
      ms: finalityMs + marginMs,
      why: `the source is final after ${formatDuration(finalityMs)}, and watch.marginMs is ${formatDuration(marginMs)}. So lagging endpoints can cause a pause for a genuine deposit`,
    },
    {
      ms: rollup === null ? 0 : FORCED_INCLUSION_MS[rollup],
      why: `it is on a chain of the kind ${rollup}. While the sequencer is down, a thief can queue a hold and its payment, and no watch sees them`,
    },
  ];
  const [longest] = needs.toSorted((a, b) => b.ms - a.ms);
  if (longest === undefined || delayMs >= 2 * longest.ms) return null;
  const least = formatDuration(60_000 * Math.ceil((2 * longest.ms) / 60_000));
  return `the guard's delay of ${formatDuration(delayMs)} should be at least ${least}: ${longest.why}`;
}

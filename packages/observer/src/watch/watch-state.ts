// What a watch says of itself, and when it counts. These rules are pure.

import type { Claim } from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";
import { WATCH_LIMITS } from "../limits.ts";

/**
 * Why a watch does not count, gravest first.
 * - `source`, `destination`: no quorum of that chain's endpoints answers and is current.
 * - `behind`: it has not caught up.
 * - `funds`: its guardian can't pay for a pause or sign one, or the last pause is in no block.
 */
export const WATCH_LAPSES = [
  "stopped",
  "source",
  "destination",
  "behind",
  "unarmed",
  "funds",
] as const;

export type WatchLapse = (typeof WATCH_LAPSES)[number];

export interface Lapse {
  readonly reason: WatchLapse;
  /** It may name endpoints and files. */
  readonly detail: string;
}

/** A claim that demands a pause. */
export interface Suspect extends Claim {
  readonly kind: "paid" | "held";
  /** That of an overdue claim may name endpoints. */
  readonly why: string;
}

export interface Suspects {
  readonly count: number;
  /** The few that have been so longest. */
  readonly first: readonly Suspect[];
}

/** A call of the owner that is announced, and neither made, revoked nor lapsed. */
export interface Announcement {
  readonly callHash: Hex;
  /** In words. */
  readonly call: string;
  readonly readyAtMs: number;
}

/** The approvals of an approval guard, as one watch has read them. */
export interface ApprovalState {
  readonly required: number;
  readonly guardians: readonly Hex[];
  /** Why this watch cannot approve. Null if it can. It may name endpoints. */
  readonly obstacle: string | null;
  /** How many open holds lack approvals, and how many of them have done so for too long. */
  readonly waiting: number;
  readonly late: number;
  readonly longestWaiting: readonly {
    readonly transactionHash: Hex;
    readonly ordinal: number;
    readonly isLate: boolean;
    readonly approvals: number;
    /** The guardians that have not approved it. */
    readonly missing: readonly Hex[];
  }[];
}

export interface Fitness {
  /** Empty if the watch counts. */
  readonly lapses: readonly Lapse[];
  /** It might not see a theft. */
  readonly isBlind: boolean;
}

export interface WatchState extends Fitness {
  /** Null until the key is open. */
  readonly guardian: Hex | null;
  /** Null until the guard is read. */
  readonly isPaused: boolean | null;
  /** Null also while that is not known. */
  readonly pausedBy: Hex | null;
  readonly refuted: Suspects;
  readonly overdue: Suspects;
  readonly announcements: readonly Announcement[];
  /** Undefined unless the guard is known to require approvals. */
  readonly approvals?: ApprovalState | undefined;
}

/** One thing that a watch must keep doing. */
export interface Duty extends Lapse {
  /** For how long it has been left undone. */
  readonly lateMs: number;
  /** When it is so many ms late, the watch is blind. */
  readonly blindAfterMs: number;
  /** It was never done since the start, so the watch does not count yet. */
  readonly isLapsed?: boolean;
}

/** @param obstacles why a pause would fail */
export function fitnessOf(duties: readonly Duty[], obstacles: readonly Lapse[]): Fitness {
  const lapsed = duties.filter(
    ({ isLapsed, lateMs }) => isLapsed === true || lateMs >= WATCH_LIMITS.lapseMs,
  );
  const all = [...lapsed, ...obstacles];
  return {
    lapses: WATCH_LAPSES.flatMap((reason) => {
      const detail = all.find((one) => one.reason === reason)?.detail;
      return detail === undefined ? [] : { reason, detail };
    }),
    isBlind: lapsed.some(({ lateMs, blindAfterMs }) => lateMs >= blindAfterMs),
  };
}

/** Of a watch that has not read its guard. */
export function idleState(lapse: Lapse, idleMs: number, guardian: Hex | null): WatchState {
  const none = { count: 0, first: [] };
  return {
    lapses: [lapse],
    isBlind: lapse.reason === "stopped" || idleMs >= WATCH_LIMITS.lapseMs,
    guardian,
    isPaused: null,
    pausedBy: null,
    refuted: none,
    overdue: none,
    announcements: [],
  };
}

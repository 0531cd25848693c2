// A watch's self-reported state, and the pure rules for when it is healthy.

import type { Hex } from "@quorate/core/ports";
import type { Claim } from "../../deposits/rules/verdict.ts";
import { WATCH_LIMITS } from "../limits.ts";

/**
 * The reasons why a watch can be unhealthy, most serious first.
 * - `source`, `destination`: no quorum of that chain's endpoints answers and is current.
 * - `behind`: it has not caught up.
 * - `funds`: its guardian can't pay for a pause or sign one, or the last pause was not mined.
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
  /** A description, which may name endpoints and files. */
  readonly detail: string;
}

/**
 * A payment or hold that requires pausing the guard, because it is forged or could not be verified
 * in time.
 */
export interface Suspect extends Claim {
  readonly kind: "paid" | "held";
  /** Why it is suspect. After a verification timeout, the text may name endpoints. */
  readonly why: string;
}

export interface Suspects {
  readonly count: number;
  /** The few payments or holds that have been suspect the longest. */
  readonly first: readonly Suspect[];
}

/**
 * A call that the guard's owner has announced, and that has not been executed, revoked or expired.
 */
export interface Announcement {
  readonly callHash: Hex;
  /** A human-readable description of the call. */
  readonly call: string;
  readonly readyAtMs: number;
}

/** The approvals of an approval guard, as one watch has read them. */
export interface ApprovalState {
  readonly required: number;
  readonly guardians: readonly Hex[];
  /** Why this watch cannot approve. Null if it can. It may name endpoints. */
  readonly obstacle: string | null;
  /**
   * `waiting` counts the pending holds that lack approvals, and `late` those that have lacked them
   * long enough to raise an alert.
   */
  readonly waiting: number;
  readonly late: number;
  readonly longestWaiting: readonly {
    readonly transactionHash: Hex;
    readonly ordinal: number;
    readonly isLate: boolean;
    readonly approvals: number;
    /** The guardians that have not approved this hold. */
    readonly missing: readonly Hex[];
  }[];
}

export interface Fitness {
  /** Empty if the watch is healthy. */
  readonly lapses: readonly Lapse[];
  /** Whether the watch might miss a theft. */
  readonly isBlind: boolean;
}

export interface WatchState extends Fitness {
  /** The guardian's address. Null until its key is loaded, and once the watch has stopped. */
  readonly guardian: Hex | null;
  /** Null until the guard is read. */
  readonly isPaused: boolean | null;
  /**
   * The account that paused the guard. Null if the guard is not paused, or the account is unknown.
   */
  readonly pausedBy: Hex | null;
  readonly refuted: Suspects;
  readonly overdue: Suspects;
  readonly announcements: readonly Announcement[];
  /** Undefined unless the guard is known to require approvals. */
  readonly approvals?: ApprovalState | undefined;
}

/** A health condition of the watch: a task that it must keep up with. */
export interface Duty extends Lapse {
  /** How long the condition has been failing, in ms. */
  readonly lateMs: number;
  /**
   * Once `lateMs` reaches this value, the watch is reported as blind, meaning that it might miss a
   * theft.
   */
  readonly blindAfterMs: number;
  /**
   * Makes the watch unhealthy regardless of `lateMs`, for example if the condition has never been
   * met since start-up.
   */
  readonly isLapsed?: boolean;
}

/**
 * Whether the watch is healthy, and whether it might miss a theft.
 * @param obstacles the reasons why a pause would fail
 */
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

/** The state of a watch that has not read its guard. */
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

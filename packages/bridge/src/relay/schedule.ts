// Computes when a pending deposit is examined next, and the latest valid values of its stored
// timestamps.

import { backoffMs } from "@quorate/core";
import type { RelaySettings } from "@quorate/platform/settings";
import { lookPauseMs } from "../chain/consumer/attempts.ts";
import type { Entry, Finding, Stage } from "./entry.ts";
import { RELAY_LIMITS } from "./limits.ts";

interface Moment {
  readonly nowMs: number;
  readonly stageSinceMs: number;
  readonly unapprovedHolds: number;
}

/**
 * When a deposit should next be examined. The longer it has been in its stage, the longer the
 * interval.
 */
export function dueMsOf(
  { payment, untilMs, awaitsApprovals }: Finding,
  { nowMs, stageSinceMs, unapprovedHolds }: Moment,
  { destination, sender }: RelaySettings,
): number {
  if (payment !== undefined) return Math.max(nowMs, stageSinceMs + sender.standbyMs);
  const pauses = [lookPauseMs(nowMs - stageSinceMs)];
  if (untilMs !== undefined && untilMs > nowMs) pauses.push(untilMs - nowMs);
  if (awaitsApprovals === true) {
    const { approvalPollMs, approvalPollMsPerHold } = RELAY_LIMITS;
    pauses.push(Math.max(approvalPollMs, unapprovedHolds * approvalPollMsPerHold));
  }
  return nowMs + Math.max(Math.min(...pauses), destination.pollMs);
}

/** The maximum delay that `dueMsOf` gives a deposit in this stage. */
export function longestPauseMs(stage: Stage, { sender }: RelaySettings): number {
  const standbyMs = stage === "recorded" ? sender.standbyMs : 0;
  return Math.max(lookPauseMs(Number.POSITIVE_INFINITY), standbyMs);
}

/** The backoff before a payment that has failed this many times is retried. */
export function parkMsAfter(failures: number, { sender }: RelaySettings): number {
  return backoffMs(Math.max(0, failures - 1), sender.parkMs, RELAY_LIMITS.parkMsMax);
}

/**
 * Corrects timestamps that were stored while the clock was ahead. A parked payment still waits its
 * full backoff.
 */
export function clampTimes(entry: Entry, nowMs: number, settings: RelaySettings): Entry {
  return {
    ...entry,
    seenMs: Math.min(entry.seenMs, nowMs),
    stageSinceMs: Math.min(entry.stageSinceMs, nowMs),
    parkedUntilMs: Math.min(entry.parkedUntilMs, nowMs + parkMsAfter(entry.failures, settings)),
  };
}

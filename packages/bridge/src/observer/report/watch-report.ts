import type { createNodeClient } from "@quorate/api";
import type { ObserverSettings } from "@quorate/platform/settings";
import type { AnnouncedCalls } from "../funds/announced-calls.ts";
import type { FundsReport } from "../funds/guard-funds.ts";
import type { WatchState } from "../watch/watch-state.ts";
import { plainText } from "./plain-text.ts";

type WatchReport = Parameters<ReturnType<typeof createNodeClient>["reportWatch"]>[0];

/** The size limits of `POST /v1/watches` and `POST /v1/funds`. */
const LIMITS = {
  listed: 3,
  whyChars: 80,
  callChars: 160,
  /** Enough for 34 guardians. Three such calls fit the 8 KiB that a node takes for a report. */
  sharedCallChars: 1_500,
  wholeListed: 4,
  wholeCallChars: 5_000,
} as const;

/**
 * The watch's state as reported to other trustees. It omits the details of health problems, because
 * they name endpoints.
 */
export function watchReportOf(
  { chainId, consumer }: ObserverSettings["destination"],
  state: WatchState,
  announced: AnnouncedCalls,
): WatchReport {
  const { refuted, announcements, approvals } = state;
  return {
    chainId,
    guard: consumer.toLowerCase(),
    guardian: state.guardian?.toLowerCase() ?? null,
    lapses: [...new Set(state.lapses.map(({ reason }) => reason))],
    isBlind: state.isBlind,
    isPaused: state.isPaused,
    pausedBy: state.pausedBy?.toLowerCase() ?? null,
    refuted: {
      count: refuted.count,
      first: refuted.first
        .slice(0, LIMITS.listed)
        .map(({ kind, logHash, transactionHash, ordinal, why }) => ({
          kind,
          logHash,
          transactionHash,
          ordinal,
          why: plainText(why, LIMITS.whyChars),
        })),
    },
    ...(approvals && {
      approvals: {
        required: approvals.required,
        guardians: approvals.guardians.length,
        canApprove: approvals.obstacle === null,
      },
    }),
    overdue: state.overdue.count,
    announcements: {
      count: announcements.length,
      first: announcements.slice(0, LIMITS.listed).map((one) => {
        const call = plainText(one.call, LIMITS.callChars);
        const whole = plainText(announced.describe(one), LIMITS.sharedCallChars);
        return {
          call,
          readyAt: Math.floor(one.readyAtMs / 1_000),
          ...(whole !== call && { whole }),
        };
      }),
    },
  };
}

/**
 * The full text of the calls that the guard's owner has announced, for the funds report to the
 * trustee's own node. The watch report, which other trustees receive, has a lower length limit.
 */
export function wholeAnnouncementsOf(
  { announcements }: WatchState,
  announced: AnnouncedCalls,
): FundsReport["announcements"] {
  return announcements.slice(0, LIMITS.wholeListed).map((one) => ({
    call: plainText(announced.describe(one), LIMITS.wholeCallChars),
    readyAt: Math.floor(one.readyAtMs / 1_000),
  }));
}

/**
 * The holds that lack approvals. Only the trustee's own node receives them, in the funds report.
 */
export function waitingHoldsOf({ approvals }: WatchState): FundsReport["awaitingApproval"] {
  if (approvals === undefined) return undefined;
  const first = approvals.longestWaiting.map((hold) => ({ ...hold, missing: [...hold.missing] }));
  return { count: approvals.waiting, late: approvals.late, first };
}

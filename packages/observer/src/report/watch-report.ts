import type { createNodeClient } from "@quorate/api";
import type { ObserverSettings } from "@quorate/settings";
import type { WatchState } from "../watch/watch-state.ts";
import { plainText } from "./plain-text.ts";

type WatchReport = Parameters<ReturnType<typeof createNodeClient>["reportWatch"]>[0];

/** The bounds of `POST /v1/watches`. */
const LIMITS = { listed: 3, whyChars: 80, callChars: 160 } as const;

/** A watch's state for other trustees. It leaves out the lapses' details, which name endpoints. */
export function watchReportOf(
  { chainId, consumer }: ObserverSettings["destination"],
  state: WatchState,
): WatchReport {
  const { refuted, announcements } = state;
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
    overdue: state.overdue.count,
    announcements: {
      count: announcements.length,
      first: announcements.slice(0, LIMITS.listed).map(({ call, readyAtMs }) => ({
        call: plainText(call, LIMITS.callChars),
        readyAt: Math.floor(readyAtMs / 1_000),
      })),
    },
  };
}

import { type Counter, type Hex, type MetricsFactory, oneLabel } from "@quorate/core/ports";
import { isDangerousCall } from "../../chain/guard/dangerous-call.ts";
import { WATCH_LAPSES, type WatchState } from "./watch-state.ts";

/** What the gauges read at each scrape. */
export interface WatchFigures {
  readonly lagSeconds: number;
  readonly unverified: number;
  readonly oldestUnverifiedSeconds: number;
  readonly refuted: number;
  readonly isPaused: number;
  readonly canPause: number;
}

export interface WatchCounters {
  readonly verified: Counter;
  readonly pauses: Counter;
  readonly approvals: Counter;
  readonly endpointFaults: Counter<"kind">;
}

export function watchCounters(factory: MetricsFactory): WatchCounters {
  return {
    verified: factory.counter({
      name: "observer_watch_verified_total",
      help: "Payments and holds of the guard that the source's final receipts have verified.",
    }),
    pauses: factory.counter({
      name: "observer_watch_pauses_total",
      help: "Times that this watch has paused the guard.",
    }),
    approvals: factory.counter({
      name: "observer_watch_approvals_total",
      help: "Approvals of holds that this watch has sent, and that were mined.",
    }),
    endpointFaults: factory.counter({
      name: "observer_watch_endpoint_faults_total",
      help: "Reads of the watch in which an endpoint of either chain failed, or contradicted the others.",
      ...oneLabel("kind", ["failed", "contradicted"]),
    }),
  };
}

export function watchGauges(factory: MetricsFactory, read?: () => WatchFigures): void {
  const gauge = (figure: keyof WatchFigures, name: string, help: string): void => {
    factory.gauge({ name, help, ...(read && { collect: () => read()[figure] }) });
  };
  gauge(
    "lagSeconds",
    "observer_watch_lag_seconds",
    "Time since the watch was last up to date with both chains and the guard's views, or since the start.",
  );
  gauge(
    "unverified",
    "observer_watch_unverified",
    "Payments and holds that the source has neither verified nor refuted.",
  );
  gauge(
    "oldestUnverifiedSeconds",
    "observer_watch_oldest_unverified_seconds",
    "How long the oldest unverified payment or hold has waited.",
  );
  gauge(
    "refuted",
    "observer_watch_refuted",
    "Open holds, and payments since the last resumption, that the source refutes.",
  );
  gauge("isPaused", "observer_watch_guard_paused", "1 while the guard is paused, by anyone.");
  gauge(
    "canPause",
    "observer_watch_can_pause",
    "1 if the guardian is armed, has funds and a signer that answers, and its last pause did not fail.",
  );
}

export function watchStateGauges(factory: MetricsFactory, read?: () => WatchState): void {
  const gauge = (
    name: string,
    help: string,
    figureOf: (state: WatchState) => number | boolean,
  ): void => {
    factory.gauge({ name, help, ...(read && { collect: () => Number(figureOf(read())) }) });
  };
  const lapse = factory.gauge({
    name: "observer_watch_lapse",
    help: "1 for each reason why the watch is unhealthy.",
    ...oneLabel("reason", WATCH_LAPSES),
  });
  gauge(
    "observer_watch_counts",
    "1 while a quorum on each chain answers and is current, and the watch has caught up, is armed and can pay.",
    ({ lapses }) => {
      // A gauge with labels can't have a collector, so this collector also updates
      // `observer_watch_lapse`.
      for (const reason of WATCH_LAPSES)
        lapse.set({ reason }, Number(lapses.some((one) => one.reason === reason)));
      return lapses.length === 0;
    },
  );
  gauge(
    "observer_watch_blind",
    "1 while the watch might not see a theft.",
    ({ isBlind }) => isBlind,
  );
  gauge(
    "observer_watch_overdue",
    "Payments and holds that demand a pause, because they are unverified at half of the delay.",
    ({ overdue }) => overdue.count,
  );
  gauge(
    "observer_watch_announcements",
    "Calls that the guard's owner has announced, and may still make.",
    ({ announcements }) => announcements.length,
  );
  gauge(
    "observer_watch_dangerous_announcements",
    "Announced calls that can move the guard's funds or weaken its protection: all but settlements.",
    ({ announcements }) => announcements.filter(({ call }) => isDangerousCall(call)).length,
  );
  gauge(
    "observer_watch_can_approve",
    "1 while this watch can approve holds, and 0 while it cannot. NaN for a basic guard.",
    ({ approvals }) => (approvals === undefined ? Number.NaN : approvals.obstacle === null),
  );
  const missing = factory.gauge({
    name: "observer_watch_approval_missing",
    help: "1 for each guardian that has not approved one of the five oldest holds whose approvals are late.",
    labels: ["guardian"],
  });
  const guardiansSeen = new Set<Hex>();
  gauge(
    "observer_watch_holds_awaiting_approval",
    "Open holds with fewer approvals than the guard requires.",
    ({ approvals }) => {
      const late = approvals?.longestWaiting.filter(({ isLate }) => isLate) ?? [];
      for (const guardian of approvals?.guardians ?? []) guardiansSeen.add(guardian);
      for (const guardian of guardiansSeen)
        missing.set({ guardian }, Number(late.some((hold) => hold.missing.includes(guardian))));
      return approvals?.waiting ?? 0;
    },
  );
}

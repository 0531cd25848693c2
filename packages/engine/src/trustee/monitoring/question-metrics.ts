import { type MetricsFactory, oneLabel } from "@quorate/core/ports";
import type { QuestionSummary } from "./question-summary.ts";

const COUNTED_STATES = ["disputed", "overruled", "exhausted"] as const;

/** Gauges of this trustee's questions, read at each scrape. @param read null while they are unknown */
export function questionMetrics(factory: MetricsFactory, read: () => QuestionSummary | null): void {
  factory.gauge({
    name: "questions_oldest_waiting_seconds",
    help: "How long the oldest waiting question has waited; 0 without one.",
    // This gauge is collected first, and sets the others from the same summary.
    collect: () => {
      const summary = read();
      byState.set({ state: "waiting" }, summary?.waiting ?? Number.NaN);
      for (const state of COUNTED_STATES)
        byState.set({ state }, summary?.[state].count ?? Number.NaN);
      overdue.set({}, summary?.overdue.count ?? Number.NaN);
      recordedTwice.set({}, summary?.recordedTwice.count ?? Number.NaN);
      return (summary?.oldestWaitingMs ?? Number.NaN) / 1_000;
    },
  });
  const byState = factory.gauge({
    name: "questions",
    help: "This trustee's questions that are waiting or disputed, and those of the last day that were overruled or exhausted.",
    ...oneLabel("state", ["waiting", ...COUNTED_STATES]),
  });
  const overdue = factory.gauge({
    name: "questions_overdue",
    help: "Questions that have waited longer than questions.overdueAfterMs.",
  });
  const recordedTwice = factory.gauge({
    name: "questions_recorded_twice",
    help: "Questions that got a record on a second attempt in the last day.",
  });
}

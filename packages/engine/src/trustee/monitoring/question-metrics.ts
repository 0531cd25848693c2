import type { NodeId } from "@quorate/core";
import { type MetricsFactory, oneLabel } from "@quorate/core/ports";
import type { QuestionSummary } from "./question-summary.ts";

const COUNTED_STATES = ["disputed", "overruled", "expired", "exhausted"] as const;
const DISPUTES = ["held", "split"] as const;

/** Gauges of this trustee's questions, read at each scrape. @param read null while they are unknown */
export function questionMetrics(factory: MetricsFactory, read: () => QuestionSummary | null): void {
  factory.gauge({
    name: "questions_oldest_waiting_seconds",
    help: "How long the oldest waiting question has waited; 0 without one.",
    // This gauge is collected first, and sets the others from the same summary.
    collect: () => {
      const summary = read();
      setCounts(summary);
      setDissenters(summary);
      return (summary?.oldestWaitingMs ?? Number.NaN) / 1_000;
    },
  });
  const byState = factory.gauge({
    name: "questions",
    help: "This trustee's questions that are waiting or disputed, and those of the last day that were overruled, expired or exhausted.",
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
  const oldestDispute = factory.gauge({
    name: "questions_oldest_dispute_seconds",
    help: "The age of the oldest dispute; 0 without one. held: a dissenter keeps this node from voting. split: none does, and not only outliers differ.",
    ...oneLabel("state", DISPUTES),
  });
  const outlierSince = factory.gauge({
    name: "trustee_outlier_since_timestamp_seconds",
    help: "Since when the trustee is an outlier, whose dissent holds no new question. Absent or 0 while it is not.",
    labels: ["node"],
  });
  const differingResults = factory.gauge({
    name: "trustee_differing_results",
    help: "Results of the last day that equal this trustee's value, and differ from that trustee's. Absent or 0 without one.",
    labels: ["node"],
  });
  /** The trustees that have series, which must return to 0. */
  const known = new Set<NodeId>();

  function setCounts(summary: QuestionSummary | null): void {
    byState.set({ state: "waiting" }, summary?.waiting ?? Number.NaN);
    for (const state of COUNTED_STATES)
      byState.set({ state }, summary?.[state].count ?? Number.NaN);
    overdue.set({}, summary?.overdue.count ?? Number.NaN);
    recordedTwice.set({}, summary?.recordedTwice.count ?? Number.NaN);
    for (const state of DISPUTES)
      oldestDispute.set({ state }, (summary?.[state].oldestMs ?? Number.NaN) / 1_000);
  }

  function setDissenters(summary: QuestionSummary | null): void {
    const none = summary === null ? Number.NaN : 0;
    for (const { nodeId } of summary?.dissenters ?? []) known.add(nodeId);
    for (const node of known) {
      const dissenter = summary?.dissenters.find(({ nodeId }) => nodeId === node);
      const since = dissenter?.outlier?.since;
      outlierSince.set({ node }, since === undefined ? none : Date.parse(since) / 1_000);
      differingResults.set({ node }, dissenter?.results.count ?? none);
    }
  }
}

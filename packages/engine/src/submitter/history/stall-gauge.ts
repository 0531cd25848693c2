import type { Gauge, MetricsFactory } from "@quorate/ports";

/** The gauge that a submitter sets if its history runs in another thread. */
export const historyStallGauge = (factory: MetricsFactory): Gauge<never> =>
  factory.gauge({
    name: "history_thread_stalled_seconds",
    help: "How long the thread that writes history and the ledger has not answered.",
  });

import { type Counter, type MetricsFactory, oneLabel } from "@quorate/core/ports";

/** What the gauges read at each scrape. */
export interface ObserverGauges {
  readonly lagSeconds: () => number;
  readonly blockAgeSeconds: () => number;
  readonly openEvents: () => number;
  readonly oldestOpenSeconds: () => number;
}

export interface ObserverCounters {
  readonly events: Counter<"step">;
  readonly conflicts: Counter;
  readonly endpointFaults: Counter<"kind">;
}

export function observerCounters(factory: MetricsFactory): ObserverCounters {
  return {
    events: factory.counter({
      name: "observer_events_total",
      help: "Source events that reached each step: seen, recovered after the first read had missed them, voted on, aborted, confirmed.",
      ...oneLabel("step", ["seen", "recovered", "voted", "aborted", "confirmed"]),
    }),
    conflicts: factory.counter({
      name: "observer_conflicts_total",
      help: "Events for which the observer's hash differs from that of the cluster, of an earlier vote or of an earlier read.",
    }),
    endpointFaults: factory.counter({
      name: "observer_endpoint_faults_total",
      help: "Reads in which a source endpoint failed, or contradicted those that agreed.",
      ...oneLabel("kind", ["failed", "contradicted"]),
    }),
  };
}

export function observerGauges(factory: MetricsFactory, read?: ObserverGauges): void {
  const gauge = (figure: keyof ObserverGauges, name: string, help: string): void => {
    factory.gauge({ name, help, ...(read && { collect: read[figure] }) });
  };
  gauge(
    "lagSeconds",
    "observer_lag_seconds",
    "Time since the cursor was last at the source's final block, or since the start.",
  );
  gauge(
    "blockAgeSeconds",
    "observer_block_age_seconds",
    "Age of the block at the cursor, by its timestamp. It includes the time to finality.",
  );
  gauge("openEvents", "observer_open_events", "Events that are seen and not yet confirmed.");
  gauge(
    "oldestOpenSeconds",
    "observer_oldest_open_seconds",
    "Time since the oldest open event was seen.",
  );
}

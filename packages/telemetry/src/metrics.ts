import { monitorEventLoopDelay } from "node:perf_hooks";
import { assert } from "@quorate/core";
import type { MetricsText } from "@quorate/http";
import type { MetricOptions, MetricsFactory } from "@quorate/ports";
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from "prom-client";

/**
 * Makes metrics in a registry of their own, with Node's process metrics. A metric without labels, and each label set
 * in `initial`, starts at 0: a counter that is born at 1 hides its first event from `increase()`.
 * Making a name twice throws.
 */
export function createMetrics(): MetricsFactory & MetricsText {
  const registry = new Registry();
  addProcessMetrics(registry);
  const configured = ({ name, help, labels = [] }: MetricOptions<string>) => ({
    name,
    help,
    labelNames: labels,
    registers: [registry],
  });
  return {
    contentType: registry.contentType,
    text: () => registry.metrics(),
    counter: (options) => {
      const counter = new Counter(configured(options));
      for (const labels of options.initial ?? []) counter.inc(labels, 0);
      return counter;
    },
    gauge: ({ collect, ...options }) => {
      assert(!collect || !options.labels, `collect can't tell apart the labels of ${options.name}`);
      const gauge: Gauge = new Gauge({
        ...configured(options),
        ...(collect && { collect: () => gauge.set(collected(collect)) }),
      });
      for (const labels of options.initial ?? []) gauge.set(labels, 0);
      return gauge;
    },
    histogram: (options) => {
      const histogram = new Histogram({ ...configured(options), buckets: [...options.buckets] });
      for (const labels of options.initial ?? []) histogram.zero(labels);
      return histogram;
    },
  };
}

/** prom-client's own 10 ms would wake an idle process a hundred times a second. */
const LAG_SAMPLE_MS = 100;
const LAG_FIGURES = ["min", "max", "mean", "stddev", "p50", "p90", "p99"];
const DAY_MS = 86_400_000;

/** prom-client counts the time between two samples as lag, and its monitor has no switch. So ours replaces it. */
function addProcessMetrics(registry: Registry): void {
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: DAY_MS });
  for (const figure of LAG_FIGURES)
    registry.removeSingleMetric(`nodejs_eventloop_lag_${figure}_seconds`);
  const delays = monitorEventLoopDelay({ resolution: LAG_SAMPLE_MS });
  delays.enable();
  const secondsOf = (delayNs: number): number => Math.max(0, delayNs / 1e6 - LAG_SAMPLE_MS) / 1e3;
  const named = (figure: string) => ({
    name: `nodejs_eventloop_lag_${figure}_seconds`,
    help: `How late the event loop ran a timer since the last scrape: ${figure}.`,
    registers: [registry],
  });
  const max: Gauge = new Gauge({
    ...named("max"),
    collect: () => {
      max.set(secondsOf(delays.max));
      p99.set(secondsOf(delays.percentile(99)));
      delays.reset();
    },
  });
  const p99 = new Gauge(named("p99"));
}

/** One gauge that cannot be read must not blank the whole scrape. */
function collected(collect: () => number): number {
  try {
    return collect();
  } catch {
    return Number.NaN;
  }
}

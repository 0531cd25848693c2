import { monitorEventLoopDelay } from "node:perf_hooks";
import { assert } from "@quorate/core";
import type { MetricOptions, MetricsFactory } from "@quorate/core/ports";
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from "prom-client";
import type { MetricsText } from "../http/metrics-text.ts";
import { readVitals } from "./read-vitals.ts";

/**
 * Creates a metrics registry that includes Node's process metrics. Unlabelled metrics, and each
 * label set in `initial`, start at 0, because `increase()` misses the first event of a counter that
 * first appears at 1. Registering a name twice throws.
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
    vitals: () => readVitals(registry),
    counter: (options) => {
      const counter = new Counter(configured(options));
      for (const labels of options.initial ?? []) counter.inc(labels, 0);
      return counter;
    },
    gauge: ({ collect, ...options }) => {
      assert(!collect || !options.labels, `collect can't tell apart the labels of ${options.name}`);
      const gauge: Gauge<string> = new Gauge({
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

/**
 * How often event loop lag is sampled. prom-client's default of 10 ms would wake an idle process a
 * hundred times a second.
 */
const LAG_SAMPLE_MS = 100;
const LAG_FIGURES = ["min", "max", "mean", "stddev", "p50", "p90", "p99"];
const DAY_MS = 86_400_000;

/**
 * Adds the process metrics, with our own gauges for event loop lag, because prom-client's gauges
 * count the sampling interval as lag. Its metrics of event loop utilization are left out, because
 * they too would wake an idle process. Neither sampler can be turned off, so both run once a day.
 */
function addProcessMetrics(registry: Registry): void {
  const samplers = { eventLoopMonitoringPrecision: DAY_MS, eventLoopUtilizationTimeout: DAY_MS };
  collectDefaultMetrics({ register: registry, ...samplers });
  for (const kind of ["summary", "histogram"])
    registry.removeSingleMetric(`nodejs_eventloop_utilization_${kind}`);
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

/** Returns NaN if `collect` throws, so that one broken gauge does not fail the whole scrape. */
function collected(collect: () => number): number {
  try {
    return collect();
  } catch {
    return Number.NaN;
  }
}

import { assert } from "@quorate/core";
import type { MetricOptions, MetricsFactory } from "@quorate/ports";
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from "prom-client";

/** Something that can be scraped. */
export interface MetricsText {
  /** Every series in Prometheus' text format. Runs the gauges' `collect`. */
  text(): Promise<string>;
  /** Content type of `text()`. */
  readonly contentType: string;
}

/**
 * Makes metrics in a registry of their own, with Node's process metrics. A metric without labels, and each label set
 * in `initial`, starts at 0: a counter that is born at 1 hides its first event from `increase()`.
 * Making a name twice throws.
 */
export function createMetrics(): MetricsFactory & MetricsText {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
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

/** One gauge that cannot be read must not blank the whole scrape. */
function collected(collect: () => number): number {
  try {
    return collect();
  } catch {
    return Number.NaN;
  }
}

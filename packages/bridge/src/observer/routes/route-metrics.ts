import type { Gauge, Labels, MetricOptions, MetricsFactory } from "@quorate/core/ports";
import type { MetricsText } from "@quorate/platform/http";
import type { Vitals } from "@quorate/platform/http/vitals";

/**
 * Lets several routes register the same metrics, each with its own `route` label. A restarted route
 * may register them again, and its counters keep their values.
 */
export class RouteMetrics implements MetricsText {
  readonly #metrics: MetricsFactory & MetricsText;
  readonly #made = new Map<string, unknown>();
  /** The gauges' collectors, keyed by metric and route. */
  readonly #collectors = new Map<string, () => void>();

  constructor(metrics: MetricsFactory & MetricsText) {
    this.#metrics = metrics;
  }

  get contentType(): string {
    return this.#metrics.contentType;
  }

  text(): Promise<string> {
    for (const collect of this.#collectors.values()) collect();
    return this.#metrics.text();
  }

  vitals(): Promise<Vitals> {
    return this.#metrics.vitals();
  }

  /** @param route null for the only route, whose metrics have no such label */
  of(route: string | null): MetricsFactory {
    const own: Labels<string> = route === null ? {} : { route };
    const labelled = ({ name, help, labels = [] }: MetricOptions<string>) => ({
      name,
      help,
      labels: [...labels, ...Object.keys(own)],
    });
    return {
      counter: (options) => {
        const counter = this.#once(options, () => this.#metrics.counter(labelled(options)));
        const initial = options.initial ?? (options.labels ? [] : [{}]);
        for (const labels of initial) counter.inc({ ...labels, ...own }, 0);
        return { inc: (labels, by) => counter.inc({ ...labels, ...own }, by) };
      },
      gauge: ({ collect, ...options }) => {
        const gauge: Gauge<string> = this.#once(options, () =>
          this.#metrics.gauge(labelled(options)),
        );
        for (const labels of options.initial ?? []) gauge.set({ ...labels, ...own }, 0);
        if (collect !== undefined)
          this.#collectors.set(`${options.name} ${route}`, () => gauge.set(own, orNaN(collect)));
        return { set: (labels, value) => gauge.set({ ...labels, ...own }, value) };
      },
      histogram: (options) => {
        const histogram = this.#once(options, () =>
          this.#metrics.histogram({ ...labelled(options), buckets: options.buckets }),
        );
        return { observe: (labels, value) => histogram.observe({ ...labels, ...own }, value) };
      },
    };
  }

  #once<Metric>({ name }: MetricOptions<string>, make: () => Metric): Metric {
    if (!this.#made.has(name)) this.#made.set(name, make());
    return this.#made.get(name) as Metric;
  }
}

/**
 * Returns NaN if a collector throws, as it does once a stopped route has closed its file. That must
 * not fail the other routes' metrics.
 */
function orNaN(collect: () => number): number {
  try {
    return collect();
  } catch {
    return Number.NaN;
  }
}

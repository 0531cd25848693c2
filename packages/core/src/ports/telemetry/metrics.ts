/** Label values come from closed sets, never from transaction ids or the network. */
export type Labels<Name extends string> = Readonly<Record<Name, string>>;

export interface Counter<Name extends string = never> {
  inc(labels: Labels<Name>, by?: number): void;
}

export interface Gauge<Name extends string = never> {
  set(labels: Labels<Name>, value: number): void;
}

export interface Histogram<Name extends string = never> {
  /** @param value in the unit that the metric's name ends with, seconds or bytes. */
  observe(labels: Labels<Name>, value: number): void;
}

export interface MetricOptions<Name extends string> {
  /** Prometheus name, with its base unit last (`_seconds`, `_bytes`, `_total`). */
  readonly name: string;
  readonly help: string;
  readonly labels?: readonly Name[];
  /**
   * Label sets that are exported as 0 from the start, so that Prometheus sees the first event as an
   * increase.
   */
  readonly initial?: readonly Labels<Name>[];
}

/** The options of a metric with one label, whose values are all known. */
export function oneLabel<Name extends string>(name: Name, values: readonly string[]) {
  return { labels: [name], initial: values.map((value) => ({ [name]: value }) as Labels<Name>) };
}

/** Creates metrics. A process may create each metric name only once. */
export interface MetricsFactory {
  counter<Name extends string = never>(options: MetricOptions<Name>): Counter<Name>;
  gauge<Name extends string = never>(
    options: MetricOptions<Name> & { readonly collect?: () => number },
  ): Gauge<Name>;
  histogram<Name extends string = never>(
    options: MetricOptions<Name> & { readonly buckets: readonly number[] },
  ): Histogram<Name>;
}

/** A source of metrics that Prometheus can scrape. */
export interface MetricsText {
  /** Every series in Prometheus' text format. Runs the gauges' `collect`. */
  text(): Promise<string>;
  /** Content type of `text()`. */
  readonly contentType: string;
}

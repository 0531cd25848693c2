import type { Vitals } from "./vitals.ts";

/** A source of metrics that Prometheus can scrape. */
export interface MetricsText {
  /** Every series in Prometheus' text format. Runs the gauges' `collect`. */
  text(): Promise<string>;
  /** Content type of `text()`. */
  readonly contentType: string;
  /** The few figures among them that `doctor` asks for. */
  vitals(): Promise<Vitals>;
}

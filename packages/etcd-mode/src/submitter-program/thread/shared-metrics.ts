import { assert } from "@quorate/core";
import type { Labels, MetricOptions, MetricsFactory } from "@quorate/core/ports";

type Definition =
  | { readonly type: "counter" | "gauge"; readonly options: MetricOptions<string> }
  | {
      readonly type: "histogram";
      readonly options: MetricOptions<string> & { readonly buckets: readonly number[] };
    };

/** A counter's increment, a gauge's value or a histogram's observation. */
interface Sample {
  readonly name: string;
  readonly labels: Labels<string>;
  readonly value: number;
}

export interface MetricsUpdate {
  readonly definitions: readonly Definition[];
  readonly samples: readonly Sample[];
}

/** A worker thread's metrics. It only buffers their changes, which the main thread exports. */
export class MetricsBuffer implements MetricsFactory {
  readonly #definitions: Definition[] = [];
  readonly #samples: Sample[] = [];
  /** The last value of each gauge, by its name and labels. */
  readonly #gauges = new Map<string, Sample>();
  readonly #collectors: (() => void)[] = [];

  readonly counter: MetricsFactory["counter"] = (options) => {
    const { name } = options;
    this.#definitions.push({ type: "counter", options });
    return { inc: (labels, value = 1) => void this.#samples.push({ name, labels, value }) };
  };

  readonly gauge: MetricsFactory["gauge"] = ({ collect, ...options }) => {
    const { name } = options;
    const set = (labels: Labels<string>, value: number): void =>
      void this.#gauges.set(name + JSON.stringify(labels), { name, labels, value });
    this.#definitions.push({ type: "gauge", options });
    if (collect !== undefined) this.#collectors.push(() => set({}, collect()));
    return { set };
  };

  readonly histogram: MetricsFactory["histogram"] = (options) => {
    const { name } = options;
    this.#definitions.push({ type: "histogram", options });
    return { observe: (labels, value) => void this.#samples.push({ name, labels, value }) };
  };

  /** Returns the changes since the last call. */
  take(): MetricsUpdate {
    for (const collect of this.#collectors) collect();
    const samples = [...this.#samples.splice(0), ...this.#gauges.values()];
    this.#gauges.clear();
    return { definitions: this.#definitions.splice(0), samples };
  }
}

/**
 * The main thread's metrics, which also take a worker thread's changes. A name that both threads
 * define is one metric, so it reads as it would in a single thread.
 */
export class SharedMetrics implements MetricsFactory {
  readonly #factory: MetricsFactory;
  readonly #recorders = new Map<string, (labels: Labels<string>, value: number) => void>();

  constructor(factory: MetricsFactory) {
    this.#factory = factory;
  }

  readonly counter: MetricsFactory["counter"] = (options) => {
    const record = this.#define({ type: "counter", options });
    return { inc: (labels, by = 1) => record(labels, by) };
  };

  readonly gauge: MetricsFactory["gauge"] = (options) => ({
    set: this.#define({ type: "gauge", options }),
  });

  readonly histogram: MetricsFactory["histogram"] = (options) => ({
    observe: this.#define({ type: "histogram", options }),
  });

  apply({ definitions, samples }: MetricsUpdate): void {
    for (const definition of definitions) this.#define(definition);
    for (const { name, labels, value } of samples) {
      const record = this.#recorders.get(name);
      assert(record !== undefined, "a metric is defined before it changes");
      record(labels, value);
    }
  }

  #define(definition: Definition) {
    const { name } = definition.options;
    const record = this.#recorders.get(name) ?? this.#create(definition);
    this.#recorders.set(name, record);
    return record;
  }

  #create(definition: Definition): (labels: Labels<string>, value: number) => void {
    if (definition.type === "histogram") {
      const histogram = this.#factory.histogram(definition.options);
      return (labels, value) => histogram.observe(labels, value);
    }
    if (definition.type === "gauge") {
      const gauge = this.#factory.gauge(definition.options);
      return (labels, value) => gauge.set(labels, value);
    }
    const counter = this.#factory.counter(definition.options);
    return (labels, value) => counter.inc(labels, value);
  }
}

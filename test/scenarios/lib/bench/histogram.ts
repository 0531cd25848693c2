import type { Sample } from "../cluster/metrics.ts";

/** How long queued results took to a stage, as Prometheus' histogram_quantile estimates it: linear within a bucket. */
export function latencyOf(samples: readonly Sample[], stage: string) {
  const buckets = samples
    .filter(
      ({ name, labels }) =>
        name === "submission_latency_seconds_bucket" && labels["stage"] === stage,
    )
    .map(({ labels, value }) => ({
      bound: Number(labels["le"]?.replace("Inf", "Infinity")),
      count: value,
    }))
    .toSorted((a, b) => a.bound - b.bound);
  const quantileMs = (q: number): number => {
    const wanted = q * (buckets.at(-1)?.count ?? 0);
    const at = buckets.findIndex(({ count }) => count >= wanted);
    const { bound: low, count: below } = buckets[at - 1] ?? { bound: 0, count: 0 };
    const { bound, count } = buckets[at] ?? { bound: Number.NaN, count: 1 };
    // Beyond the last finite bound nothing more is known than that bound.
    if (bound === Infinity) return 1_000 * low;
    const share = count === below ? 0 : (wanted - below) / (count - below);
    return 1_000 * (low + (bound - low) * share);
  };
  return { p50Ms: quantileMs(0.5), p99Ms: quantileMs(0.99) };
}

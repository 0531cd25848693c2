import { statfs } from "node:fs/promises";
import { dirname } from "node:path";
import type { AbortOptions, Clock, MetricsFactory } from "@quorate/core/ports";

export function storageMetrics(factory: MetricsFactory) {
  return {
    free: factory.gauge({
      name: "storage_free_bytes",
      help: "Space left in a store: a node's disk, etcd.quotaBytes or postgres.capacityBytes; NaN while it is unknown.",
      labels: ["store"],
    }),
    growth: factory.gauge({
      name: "storage_growth_bytes_per_second",
      help: "The trend of a store's size over the last seven days, or since this process started; NaN in its first minute.",
      labels: ["store"],
    }),
  };
}

export interface StorageUse {
  readonly usedBytes: number;
  /** The store's capacity, or null if it is unknown. */
  readonly capacityBytes: number | null;
}

export type MeasureStorage = (options: AbortOptions) => Promise<StorageUse>;

interface Sample {
  readonly seconds: number;
  readonly bytes: number;
}

interface GrowthDependencies {
  readonly clock: Clock;
  readonly metrics: MetricsFactory;
  readonly signal: AbortSignal;
}

const INTERVAL_MS = 60_000;
/**
 * The trend covers one week of samples, which evens out nights, weekends and garbage collection.
 */
const SAMPLES_MAX = (7 * 86_400_000) / INTERVAL_MS;

/**
 * Samples each store's size in the background until the signal aborts, and exports its free space
 * and growth rate. `doctor` and the dashboard divide the two to get the days until the store is
 * full.
 */
export function watchStorageGrowth(
  stores: Readonly<Record<string, MeasureStorage>>,
  { clock, metrics, signal }: GrowthDependencies,
): void {
  const { free, growth } = storageMetrics(metrics);
  const watch = async (store: string, measure: MeasureStorage): Promise<void> => {
    const samples: Sample[] = [];
    while (!signal.aborted) {
      // Ignore failures here. Other checks report a store that does not answer.
      const use = await measure({ signal }).catch(() => null);
      if (use !== null)
        samples.push({ seconds: clock.monotonicMs() / 1_000, bytes: use.usedBytes });
      if (samples.length > SAMPLES_MAX) samples.shift();
      free.set({ store }, freeBytesOf(use));
      growth.set({ store }, slopeOf(samples));
      await clock.sleep(INTERVAL_MS, { signal }).catch(() => {});
    }
  };
  for (const [store, measure] of Object.entries(stores)) void watch(store, measure);
}

/** Measures a directory's whole file system, since other programs' files fill it too. */
export function diskOf(directory: string): MeasureStorage {
  return async () => {
    // The folder may not exist until its first file is written, so fall back to its parent.
    const space = await statfs(directory).catch(() => statfs(dirname(directory)));
    const { blocks, bfree, bavail, bsize } = space;
    const usedBytes = (blocks - bfree) * bsize;
    return { usedBytes, capacityBytes: usedBytes + bavail * bsize };
  };
}

function freeBytesOf(use: StorageUse | null): number {
  if (use === null || use.capacityBytes === null) return Number.NaN;
  return Math.max(0, use.capacityBytes - use.usedBytes);
}

/** Growth in bytes per second, by least squares. NaN for fewer than two samples. */
function slopeOf(samples: readonly Sample[]): number {
  const meanSeconds = samples.reduce((sum, { seconds }) => sum + seconds, 0) / samples.length;
  const firstBytes = samples[0]?.bytes ?? 0;
  let covariance = 0;
  let variance = 0;
  for (const { seconds, bytes } of samples) {
    covariance += (seconds - meanSeconds) * (bytes - firstBytes);
    variance += (seconds - meanSeconds) ** 2;
  }
  return covariance / variance;
}

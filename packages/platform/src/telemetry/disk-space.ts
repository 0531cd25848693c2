import type { StatsFs } from "node:fs";
import { statfs } from "node:fs/promises";
import { dirname } from "node:path";
import type { Clock, MetricsFactory } from "@quorate/core/ports";

export function diskMetrics(factory: MetricsFactory) {
  return {
    free: factory.gauge({
      name: "disk_free_bytes",
      help: "Free space for this process on the file system of one of its data directories. NaN while it can't be measured.",
      labels: ["volume"],
    }),
    size: factory.gauge({
      name: "disk_size_bytes",
      help: "Size of the file system that holds one of this process's data directories.",
      labels: ["volume"],
    }),
  };
}

export type DiskSpace = Pick<StatsFs, "bavail" | "blocks" | "bsize">;

interface DiskDependencies {
  readonly clock: Clock;
  readonly metrics: MetricsFactory;
  readonly signal: AbortSignal;
}

const INTERVAL_MS = 15_000;
/**
 * A disk is nearly full when its free space is below both limits, as in the alert DiskNearlyFull.
 */
const FULL = { share: 0.1, mib: 5 * 1_024 };
/**
 * A network file system can hang. After this timeout its gauges become NaN, and no new read starts
 * until the pending one returns.
 */
const READ_TIMEOUT_MS = 5_000;

export function isNearlyFull({ bavail, blocks, bsize }: DiskSpace): boolean {
  return bavail < FULL.share * blocks && bavail * bsize < FULL.mib * 2 ** 20;
}

/**
 * Measures the disks in the background until the signal aborts, so that a scrape never waits for a
 * disk.
 * @param files a file on each disk, keyed by the metric label `volume`
 * @returns a function that describes a nearly full disk, or returns null
 */
export function watchDisks(
  files: Readonly<Record<string, string>>,
  { clock, metrics, signal }: DiskDependencies,
  read: (directory: string) => Promise<DiskSpace> = statfs,
): () => string | null {
  const full = new Map<string, string>();
  const { free, size } = diskMetrics(metrics);
  const watch = async (volume: string, file: string): Promise<void> => {
    // Report unknown values as NaN, because 0 free bytes would look like a full disk. `bavail`
    // excludes space reserved for root.
    const show = (space: DiskSpace | null): void => {
      free.set({ volume }, space === null ? Number.NaN : space.bavail * space.bsize);
      size.set({ volume }, space === null ? Number.NaN : space.blocks * space.bsize);
      if (space === null) return;
      const mib = Math.floor((space.bavail * space.bsize) / 2 ** 20);
      if (isNearlyFull(space)) full.set(volume, `only ${mib} MiB are free for the ${volume} file`);
      else full.delete(volume);
    };
    show(null);
    while (!signal.aborted) {
      const cancel = clock.schedule(READ_TIMEOUT_MS, () => show(null));
      show(await read(dirname(file)).catch(() => null));
      cancel();
      await clock.sleep(INTERVAL_MS, { signal }).catch(() => {});
    }
  };
  for (const [volume, file] of Object.entries(files)) void watch(volume, file);
  return () => full.values().next().value ?? null;
}

import type { ApiAddress } from "../shell/find-tokens.ts";
import { type DoctorCheck, notChecked, probe, verdicts } from "./check.ts";
import { fetchOwn } from "./own-api.ts";

const DAY_SECONDS = 86_400;
/** Warn if a store will be full within this many days, which leaves time to enlarge a disk. */
const WARN_DAYS = 14;
/** The setting that gives each server's capacity. A local disk's capacity needs no setting. */
const CAPACITY_SETTINGS = new Map([
  ["etcd", "etcd.quotaBytes"],
  ["postgres", "postgres.capacityBytes"],
]);

/**
 * Reads storage growth from the running process's metrics. A single measurement by `doctor` could
 * not show a trend.
 */
export async function askStorage(api: ApiAddress, nowMs: number): Promise<DoctorCheck[]> {
  const text = await probe(async (signal) => (await fetchOwn(api, "/metrics", { signal })).text());
  return text.ok ? checkStorage(text.value, nowMs) : [notChecked("space", text.problem)];
}

/**
 * Forecasts the days until each store is full.
 * @param metrics a process's `/metrics` text
 */
export function checkStorage(metrics: string, nowMs: number): DoctorCheck[] {
  const valueOf = (series: string): number =>
    Number(new RegExp(`^${series} (\\S+)$`, "m").exec(metrics)?.[1]);
  // A trend of less than a day is shown, but raises no warning: it may be a single burst, and
  // retention has not started to delete data yet.
  const isYoung = nowMs / 1_000 - valueOf("process_start_time_seconds") < DAY_SECONDS;
  const stores = metrics.match(/(?<=^storage_free_bytes\{store=")\w+/gm) ?? [];
  return stores.map((store) => {
    const label = `\\{store="${store}"\\}`;
    const bytesPerDay = DAY_SECONDS * valueOf(`storage_growth_bytes_per_second${label}`);
    return forecast(store, valueOf(`storage_free_bytes${label}`), bytesPerDay, isYoung);
  });
}

function forecast(
  store: string,
  freeBytes: number,
  bytesPerDay: number,
  isYoung: boolean,
): DoctorCheck {
  const { ok, warn } = verdicts(`${store} space`);
  const advice = "enlarge it, or retain less data: see docs/operate/cluster.md#disk";
  const growth = `grows by ${sizeOf(bytesPerDay)} a day`;
  if (Number.isNaN(freeBytes)) {
    const setting = CAPACITY_SETTINGS.get(store);
    const why = setting
      ? `the estimate needs ${setting} and a server that answers`
      : "it can't be measured";
    return ok(`${bytesPerDay > 0 ? `${growth}; ` : ""}days until full are unknown: ${why}`);
  }
  if (freeBytes === 0) return warn("it is full", advice);
  const free = `${sizeOf(freeBytes)} free`;
  if (Number.isNaN(bytesPerDay)) return ok(`${free}; days until full are known after a minute`);
  if (bytesPerDay <= 0) return ok(`${free}, and it does not grow`);
  const days = freeBytes / bytesPerDay;
  const detail = `${free}, ${growth}: ${days.toFixed(days < WARN_DAYS ? 1 : 0)} days until full`;
  if (isYoung) return ok(`${detail}, estimated from less than a day of data`);
  return days < WARN_DAYS ? warn(detail, advice) : ok(detail);
}

export function sizeOf(bytes: number): string {
  const mib = bytes / 2 ** 20;
  return mib < 1_024 ? `${mib.toFixed(1)} MiB` : `${(mib / 1_024).toFixed(1)} GiB`;
}

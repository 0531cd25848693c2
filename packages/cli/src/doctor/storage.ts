import type { ApiAddress } from "../shell/find-tokens.ts";
import { checkVitals, type RunningProcess } from "./process/ask-vitals.ts";
import { type DoctorCheck, verdicts } from "./check.ts";

const DAY_SECONDS = 86_400;
/** Warn if a store will be full within this many days, which leaves time to enlarge a disk. */
const WARN_DAYS = 14;
/** The setting that gives each server's capacity. A local disk's capacity needs no setting. */
const CAPACITY_SETTINGS = new Map([
  ["etcd", "etcd.quotaBytes"],
  ["postgres", "postgres.capacityBytes"],
]);

/**
 * Asks the running process for its storage growth. A single measurement by `doctor` could not show
 * a trend.
 */
export function askStorage(api: ApiAddress): Promise<DoctorCheck[]> {
  return checkVitals(api, "space", checkStorage);
}

/** Forecasts the days until each store is full. */
export function checkStorage({ stores, uptimeSeconds }: RunningProcess): DoctorCheck[] {
  // A trend of less than a day is shown, but raises no warning: it may be a single burst, and
  // retention has not started to delete data yet.
  const isYoung = uptimeSeconds < DAY_SECONDS;
  return stores.map((store) => forecast(store, isYoung));
}

function forecast(
  { name: store, freeBytes, growthBytesPerSecond }: RunningProcess["stores"][number],
  isYoung: boolean,
): DoctorCheck {
  const bytesPerDay = DAY_SECONDS * (growthBytesPerSecond ?? 0);
  const { ok, warn } = verdicts(`${store} space`);
  const advice = "enlarge it, or retain less data: see docs/operate/cluster.md#disk";
  const growth = `grows by ${sizeOf(bytesPerDay)} a day`;
  if (freeBytes === null) {
    const setting = CAPACITY_SETTINGS.get(store);
    const why = setting
      ? `the estimate needs ${setting} and a server that answers`
      : "it can't be measured";
    return ok(`${bytesPerDay > 0 ? `${growth}; ` : ""}days until full are unknown: ${why}`);
  }
  if (freeBytes === 0) return warn("it is full", advice);
  const free = `${sizeOf(freeBytes)} free`;
  if (growthBytesPerSecond === null) return ok(`${free}; days until full are known after a minute`);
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

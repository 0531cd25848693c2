import type { TallyStorage } from "@quorate/core/ports";

/** etcd's default for `--quota-backend-bytes`. */
const DEFAULT_QUOTA_BYTES = 2 * 1024 ** 3;

/**
 * Estimates etcd's quota if none is configured, so that retention adapts without a setting. It
 * assumes etcd's default, and doubles that while the file is larger. A NOSPACE alarm reveals the
 * true quota.
 */
export class QuotaEstimate {
  #assumedBytes = DEFAULT_QUOTA_BYTES;
  /**
   * The largest file size seen during an alarm. Smaller sizes are ignored, because the alarm
   * outlasts a defragmentation.
   */
  #fullAtBytes = 0;

  /** Updates the estimate from this reading, and returns the reading with a quota filled in. */
  complete(storage: TallyStorage): TallyStorage {
    const { quotaBytes, dbSizeBytes, alarms } = storage;
    if (quotaBytes !== null) return storage;
    if (alarms.includes("NOSPACE") && dbSizeBytes > 0) {
      this.#fullAtBytes = Math.max(this.#fullAtBytes, dbSizeBytes);
      this.#assumedBytes = this.#fullAtBytes;
    }
    while (dbSizeBytes > this.#assumedBytes) this.#assumedBytes *= 2;
    return { ...storage, quotaBytes: this.#assumedBytes };
  }
}

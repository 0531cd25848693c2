import type { TallyStorage } from "@quorate/ports";

/** etcd's default for `--quota-backend-bytes`. */
const DEFAULT_QUOTA_BYTES = 2 * 1024 ** 3;

/**
 * Stands in for etcd's quota where none is configured, so that retention adapts without a setting.
 * It assumes etcd's default, and doubles that while the file is larger. An alarm reveals the true quota.
 */
export class QuotaEstimate {
  #assumedBytes = DEFAULT_QUOTA_BYTES;
  /** The largest file seen under an alarm. The alarm outlasts a defragmentation, so smaller ones say nothing. */
  #fullAtBytes = 0;

  /** Learns from this reading, and returns it with a quota. */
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

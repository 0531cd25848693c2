import { StoreError, type TallyStorage } from "@quorate/core/ports";

/** What takes space in a tally. */
interface Contents {
  readonly transactions: ReadonlyMap<string, { readonly votes: { readonly size: number } }>;
  readonly tombstones: { readonly size: number };
  readonly revision: bigint;
  readonly compacted: bigint;
  storage: TallyStorage;
}

/** Roughly what a vote, an id's other keys, and an uncompacted revision take in etcd, in bytes. */
const BYTES = { vote: 200, id: 400, revision: 500 };

/** How long a client waits before it asks a full store for a lease again, in ms. */
export const LEASE_RETRY_MS = 500;

export const isNoSpace = (error: unknown): boolean =>
  error instanceof StoreError && error.code === "NO_SPACE";

/**
 * The quota of a tally in memory. As in etcd, the write that finds the file beyond the quota raises
 * the alarm, and all writes and new leases are refused until it is disarmed. Old revisions take
 * space until a compaction, and the file shrinks only when it is defragmented.
 */
export class MemoryQuota {
  readonly #shared: Contents;
  /** False while a test sets the sizes in `storage` by hand. */
  #isMeasuring = false;

  constructor(shared: Contents) {
    this.#shared = shared;
  }

  /** Sets the quota so many bytes above the file's present size. */
  leave(roomBytes: number): void {
    this.#isMeasuring = true;
    this.measure();
    const { storage } = this.#shared;
    this.#shared.storage = { ...storage, quotaBytes: storage.dbSizeBytes + roomBytes };
  }

  /** Updates the sizes in `storage`. */
  measure(): void {
    if (!this.#isMeasuring) return;
    const { transactions, tombstones, revision, compacted, storage } = this.#shared;
    const votes = transactions.values().reduce((sum, tx) => sum + tx.votes.size, 0);
    const dbSizeInUseBytes =
      votes * BYTES.vote +
      (transactions.size + tombstones.size) * BYTES.id +
      Number(revision - compacted) * BYTES.revision;
    const dbSizeBytes = Math.max(storage.dbSizeBytes, dbSizeInUseBytes);
    this.#shared.storage = { ...storage, dbSizeBytes, dbSizeInUseBytes };
  }

  /** Raises the alarm if the file is beyond the quota. @returns whether a write may take effect */
  tryWrite(): boolean {
    this.measure();
    const { storage } = this.#shared;
    if (storage.alarms.includes("NOSPACE")) return false;
    if (!this.#isMeasuring || storage.dbSizeBytes <= (storage.quotaBytes ?? Infinity)) return true;
    this.#shared.storage = { ...storage, alarms: [...storage.alarms, "NOSPACE"] };
    return false;
  }

  /** Call before a write, or before a lease is granted. @throws StoreError NO_SPACE */
  admitWrite(): void {
    if (this.tryWrite()) return;
    const cause = { retryable: true, server: "etcd", diagnosis: "etcd-full" } as const;
    throw new StoreError("NO_SPACE", "the storage quota is used up (NOSPACE)", cause);
  }
}

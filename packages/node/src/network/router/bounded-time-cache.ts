import { LRUCache } from "lru-cache";

/**
 * A duplicate cache with both a size limit and a time limit, and the same methods as GossipSub's
 * own. That one has only a time limit, so a flood of valid messages could fill memory for a whole
 * minute.
 */
export class BoundedTimeCache<T extends NonNullable<unknown>> {
  readonly #entries: LRUCache<string | number, { readonly value: T | undefined }>;
  readonly #onHit: () => void;

  /** @param onHit called when `get` finds an entry. */
  constructor(bounds: { readonly max: number; readonly ttl: number }, onHit = () => {}) {
    // Use `maxSize`, because with `max` the cache would allocate all of its entries up front.
    const size = { maxSize: bounds.max, sizeCalculation: () => 1, ttl: bounds.ttl };
    // A duplicate does not extend an entry's life: the TTL counts from when the message was first
    // seen.
    this.#entries = new LRUCache({ ...size, updateAgeOnGet: false, updateAgeOnHas: false });
    this.#onHit = onHit;
  }

  get size(): number {
    return this.#entries.size;
  }

  /**
   * Adds an entry unless the key exists.
   * @returns whether the key already existed
   */
  put(key: string | number, value?: T): boolean {
    if (this.#entries.has(key)) return true;
    this.#entries.set(key, { value });
    return false;
  }

  has(key: string | number): boolean {
    return this.#entries.has(key);
  }

  get(key: string | number): T | undefined {
    const entry = this.#entries.get(key);
    if (entry !== undefined) this.#onHit();
    return entry?.value;
  }

  prune(): void {
    this.#entries.purgeStale();
  }

  clear(): void {
    this.#entries.clear();
  }
}

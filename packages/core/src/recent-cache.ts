/**
 * The default cache size: more ids than a saturated cluster has between their vote and their record
 * on the chain. A full cache holds twice this number, in about 2 MB.
 */
const IDS = 8_192;

/**
 * A cache that keeps the last `size` entries that were set, and at most twice as many. It evicts a
 * whole generation at once, so a hit needs no bookkeeping. That suits ids, which are used heavily
 * for a short time and then never again.
 */
export class RecentCache<Key, Value extends {} | null> {
  readonly #size: number;
  #newer = new Map<Key, Value>();
  #older = new Map<Key, Value>();

  constructor(size = IDS) {
    this.#size = size;
  }

  get(key: Key): Value | undefined {
    const value = this.#newer.get(key);
    return value === undefined ? this.#older.get(key) : value;
  }

  /** Caches a value, and returns it. */
  set(key: Key, value: Value): Value {
    if (this.#newer.size >= this.#size) {
      this.#older = this.#newer;
      this.#newer = new Map();
    }
    this.#newer.set(key, value);
    return value;
  }

  /** Returns the cached value, or calls `read` and caches its result. */
  memo(key: Key, read: (key: Key) => Value): Value {
    const value = this.get(key);
    return value === undefined ? this.set(key, read(key)) : value;
  }

  delete(key: Key): void {
    this.#newer.delete(key);
    this.#older.delete(key);
  }
}

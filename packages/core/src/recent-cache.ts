/** More ids than a saturated cluster has between vote and record. Twice as many take about 2 MB. */
const IDS = 8_192;

/**
 * Keeps at least the `size` entries that were set last, and at most twice as many. It forgets a whole
 * generation at once, so a hit writes nothing. That suits ids, which are busy for a while and then never again.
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

  /** @returns the value */
  set(key: Key, value: Value): Value {
    if (this.#newer.size >= this.#size) {
      this.#older = this.#newer;
      this.#newer = new Map();
    }
    this.#newer.set(key, value);
    return value;
  }

  /** The kept value, or else what `read` returns, which is then kept. */
  memo(key: Key, read: (key: Key) => Value): Value {
    const value = this.get(key);
    return value === undefined ? this.set(key, read(key)) : value;
  }

  delete(key: Key): void {
    this.#newer.delete(key);
    this.#older.delete(key);
  }
}

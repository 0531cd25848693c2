/** An entry in a rank's queue. */
interface Place<Item> {
  readonly item: Item;
  /** When this entry is examined. The item's own `dueMs` may have been postponed since. */
  readonly dueMs: number;
}

/**
 * Schedules items with one FIFO queue per rank (this node's place in the order of an id's writers),
 * so finding the next due item is cheap. An item may be queued several times, and the caller of
 * `take` says which entries are still valid.
 */
export class DueQueue<Item extends { readonly rank: number; readonly dueMs: number }> {
  readonly #ranks: Place<Item>[][] = [];
  readonly #urgent: Item[] = [];
  /** Extra delay, in ms, for ids that this node writes only as a backup (rank above 0). */
  backupDelayMs = 0;
  /**
   * How many more items may be taken for ids that this node writes only as a backup (rank above 0).
   */
  backupsLeft = Number.POSITIVE_INFINITY;

  /** Puts an item at the end of its rank. */
  push(item: Item): void {
    while (this.#ranks.length <= item.rank) this.#ranks.push([]);
    this.#ranks[item.rank]?.push({ item, dueMs: item.dueMs });
  }

  /** Puts an item at the front of rank 0, for an item whose own timer has fired. */
  pushFirst(item: Item, dueMs: number): void {
    this.#ranks[0] ??= [];
    this.#ranks[0].unshift({ item, dueMs });
  }

  /** Queues an item to be taken at once, ahead of all ranks. */
  pushUrgent(item: Item, place: "push" | "unshift" = "push"): void {
    this.#urgent[place](item);
  }

  /**
   * Takes up to `max` items that are due.
   * @param accept whether the item still waits; called once per entry
   */
  take(nowMs: number, max: number, accept: (item: Item) => boolean): Item[] {
    const batch: Item[] = [];
    for (let item; batch.length < max && (item = this.#urgent.shift());)
      if (accept(item)) batch.push(item);
    for (const [rank, queue] of this.#ranks.entries()) {
      const delayMs = rank === 0 ? 0 : this.backupDelayMs;
      let taken = 0;
      for (const { item, dueMs } of queue) {
        if (batch.length >= max || !this.#isOpen(rank) || dueMs + delayMs > nowMs) break;
        taken++;
        // Requeue a postponed item in its own rank. In rank 0 it would block the items behind it.
        if (item.dueMs + delayMs > nowMs) this.push(item);
        else if (accept(item)) {
          batch.push(item);
          if (rank > 0) this.backupsLeft--;
        }
      }
      if (taken > 0) queue.splice(0, taken);
    }
    return batch;
  }

  /** When the next entry is due, by the clock of `dueMs`. Infinite if there is none. */
  nextMs(): number {
    if (this.#urgent.length > 0) return Number.NEGATIVE_INFINITY;
    let next = Number.POSITIVE_INFINITY;
    for (const [rank, [first]] of this.#ranks.entries())
      if (first && this.#isOpen(rank))
        next = Math.min(next, first.dueMs + (rank === 0 ? 0 : this.backupDelayMs));
    return next;
  }

  #isOpen(rank: number): boolean {
    return rank === 0 || this.backupsLeft > 0;
  }
}

/** A place in a rank's queue. */
interface Place<Item> {
  readonly item: Item;
  /** When it comes to be looked at; the item itself may have been put off since. */
  readonly dueMs: number;
}

/**
 * What is due when, one queue a rank: within a rank items come due in the order in which they came,
 * so that finding the next is cheap. An item may stand in several places; whoever takes says which of them still count.
 */
export class DueQueue<Item extends { readonly rank: number; readonly dueMs: number }> {
  readonly #ranks: Place<Item>[][] = [];
  readonly #urgent: Item[] = [];
  /** All ranks but the first come due so much later. */
  backupDelayMs = 0;
  /** How many more items may be taken from all ranks but the first. */
  backupsLeft = Number.POSITIVE_INFINITY;

  /** Puts an item at the end of its rank. */
  push(item: Item): void {
    while (this.#ranks.length <= item.rank) this.#ranks.push([]);
    this.#ranks[item.rank]?.push({ item, dueMs: item.dueMs });
  }

  /** Puts an item before all others of the first rank: its time has come by a timer of its own. */
  pushFirst(item: Item, dueMs: number): void {
    this.#ranks[0] ??= [];
    this.#ranks[0].unshift({ item, dueMs });
  }

  /** Puts an item that waits for nothing more. */
  pushUrgent(item: Item, place: "push" | "unshift" = "push"): void {
    this.#urgent[place](item);
  }

  /** Takes what is due and accepted, at most `max`. @param accept whether the item still waits; asked once for each place */
  take(nowMs: number, max: number, accept: (item: Item) => boolean): Item[] {
    const batch: Item[] = [];
    for (let item; batch.length < max && (item = this.#urgent.shift()); )
      if (accept(item)) batch.push(item);
    for (const [rank, queue] of this.#ranks.entries()) {
      const delayMs = rank === 0 ? 0 : this.backupDelayMs;
      let taken = 0;
      for (const { item, dueMs } of queue) {
        if (batch.length >= max || !this.#isOpen(rank) || dueMs + delayMs > nowMs) break;
        taken++;
        // Back to its own rank: put off in the owner's queue it would hold up what is due there.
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

  /** When the next place comes to be looked at, by the clock that `dueMs` is of; infinite when there is none. */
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

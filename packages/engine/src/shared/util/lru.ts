import { LIMITS } from "@quorate/core";
import { LRUCache } from "lru-cache";

/** With its option `max` an LRUCache allocates all places at once. For a node's large caches that is 30 ms and 5 MB. */
export const growingLru = <Key extends {}, Value extends {}>(max: number): LRUCache<Key, Value> =>
  new LRUCache({ maxSize: max, sizeCalculation: () => 1 });

/** Keeps as many as the view does, by the order of insertion. */
export function forgetOldest<Key>(kept: Set<Key> | Map<Key, unknown>): void {
  const surplus = kept.size - LIMITS.viewTransactionsMax;
  if (surplus <= 0) return;
  // Many at once: to find the first key, V8 walks over all that were deleted.
  for (const oldest of kept.keys().take(Math.max(surplus, kept.size / 100))) kept.delete(oldest);
}

import { LRUCache } from "lru-cache";

/** With its option `max` an LRUCache allocates all places at once. For a node's large caches that is 30 ms and 5 MB. */
export const growingLru = <Key extends {}, Value extends {}>(max: number): LRUCache<Key, Value> =>
  new LRUCache({ maxSize: max, sizeCalculation: () => 1 });

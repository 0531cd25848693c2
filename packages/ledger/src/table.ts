/**
 * The part of a `Map` that can also lie on disk. It iterates in the order of insertion.
 * Values are never changed in place, and a table is not changed while it is iterated.
 */
export interface Table<Key extends string, Value> extends Iterable<readonly [Key, Value]> {
  readonly size: number;
  get(key: Key): Value | undefined;
  set(key: Key, value: Value): unknown;
  delete(key: Key): unknown;
  clear(): void;
}

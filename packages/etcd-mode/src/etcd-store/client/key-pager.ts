import type { IKeyValue } from "etcd3";
import type { CallOptions, EtcdHosts, EtcdOperation } from "./etcd-hosts.ts";
import { keyAfter, keyBytes } from "./ops.ts";
import { readRanges } from "./ranges.ts";

/**
 * A range with more keys than this is narrowed, because etcd counts all keys in a range for each
 * page. Counting this many takes a few milliseconds.
 */
const COUNTED_MAX = 10_000;
/**
 * Maximum cursor length, which exceeds any real Quorate key. A forged key may be as large as a
 * whole request.
 */
const KEY_BYTES_MAX = 1_000;

export interface KeyPage {
  readonly kvs: readonly IKeyValue[];
  /** The cursor to pass as `after` for the next page, or null on the last page. */
  readonly next: Buffer | null;
}

/**
 * Pages through the keys below a prefix, in the order of the keys.
 *
 * Whatever the limit, etcd counts every key up to the end of the requested range, so plain paging takes
 * quadratic time. The pager therefore asks only for keys that share their first `depth` bytes with the
 * cursor. It widens a range that leaves the page short, and narrows one that held too many keys.
 * What it remembers affects only the cost of a page, never its content.
 */
export class KeyPager {
  readonly #hosts: EtcdHosts;
  readonly #operation: EtcdOperation;
  readonly #prefix: Buffer;
  #depth: number;
  /**
   * The first key of the last scan. For a first page, which has no cursor, the range is narrowed
   * around this key.
   */
  #firstKey: Buffer;

  constructor(hosts: EtcdHosts, operation: EtcdOperation, prefix: string) {
    this.#hosts = hosts;
    this.#operation = operation;
    this.#prefix = keyBytes(prefix);
    this.#depth = this.#prefix.length;
    this.#firstKey = this.#prefix;
  }

  /**
   * Reads up to `limit` keys, possibly at different revisions.
   * @param after the cursor, a key that starts with the prefix
   */
  async read(after: Buffer | null, limit: number, options?: CallOptions): Promise<KeyPage> {
    const anchor = after ?? this.#firstKey;
    const kvs: IKeyValue[] = [];
    let key = after === null ? this.#prefix : startAfter(after);
    let depth = Math.min(this.#depth, anchor.length);
    for (let step = 1; ; step++) {
      const end = endOfPrefix(anchor.subarray(0, depth));
      // Ask for one extra key, to tell whether there is another page.
      const request_range = { key, range_end: end, limit: limit - kvs.length + 1 };
      const read = await readRanges(this.#hosts, this.#operation, [{ request_range }], options);
      const [range] = read.ranges;
      kvs.push(...(range?.kvs ?? []));
      const hasMore = kvs.length > limit;
      if (hasMore || depth === this.#prefix.length) {
        const isCrowded = Number(range?.count) > COUNTED_MAX;
        this.#depth = isCrowded ? Math.max(depth + 1, sharedBytes(range?.kvs ?? [])) : depth;
        if (after === null) this.#firstKey = cursorOf(kvs[0]) ?? this.#prefix;
        return { kvs: kvs.slice(0, limit), next: hasMore ? cursorOf(kvs[limit - 1]) : null };
      }
      key = end;
      depth = Math.max(this.#prefix.length, depth - step);
    }
  }
}

/**
 * Makes a page cursor from a key. The key is copied, because it is a view that would keep etcd's
 * whole reply in memory.
 */
function cursorOf(kv: IKeyValue | undefined): Buffer | null {
  return kv === undefined ? null : Buffer.from(kv.key.subarray(0, KEY_BYTES_MAX));
}

/** The first key after a cursor. A truncated cursor skips all keys that begin with it. */
function startAfter(cursor: Buffer): Buffer {
  return cursor.length < KEY_BYTES_MAX ? keyAfter(cursor) : endOfPrefix(cursor);
}

/** The smallest key above all that begin with these bytes. */
function endOfPrefix(prefix: Buffer): Buffer {
  const at = prefix.findLastIndex((byte) => byte < 0xff);
  return Buffer.concat([prefix.subarray(0, at), Buffer.of(prefix.readUInt8(at) + 1)]);
}

/** The length of the prefix that these sorted keys share; 0 for fewer than two keys. */
function sharedBytes(kvs: readonly IKeyValue[]): number {
  const first = kvs[0]?.key;
  const last = kvs.at(-1)?.key;
  if (first === undefined || last === undefined || first === last) return 0;
  const differsAt = first.findIndex((byte, at) => byte !== last[at]);
  return differsAt < 0 ? first.length : differsAt;
}

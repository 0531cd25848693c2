import { assert } from "@quorate/core";
import type {
  ICompare,
  IKeyValue,
  IRangeRequest,
  IRangeResponse,
  IRequestOp,
  IResponseOp,
  ITxnRequest,
  ITxnResponse,
} from "etcd3";

/** Keys are ASCII, because all ids are. */
export const keyBytes = (key: string): Buffer => Buffer.from(key, "latin1");

/**
 * The end of the range of keys that begin with `prefix`. The prefix ends with "/", and "0" is the
 * next character.
 */
export function rangeEnd(prefix: string): Buffer {
  assert(prefix.endsWith("/"), "ranges are over whole parts of the key space");
  return keyBytes(`${prefix.slice(0, -1)}0`);
}

/** The etcd range of all keys that begin with `prefix`. */
export const below = (prefix: string) => ({ key: keyBytes(prefix), range_end: rangeEnd(prefix) });

/** Appending a zero byte gives the smallest key after this one. */
export const keyAfter = (key: Buffer): Buffer => Buffer.concat([key, Buffer.of(0)]);

export const put = (key: string, value: string, lease?: string): IRequestOp => ({
  request_put: { key: keyBytes(key), value: Buffer.from(value), ...(lease ? { lease } : {}) },
});

export const remove = (key: string): IRequestOp => ({
  request_delete_range: { key: keyBytes(key) },
});

export const removeRange = (prefix: string): IRequestOp => ({
  request_delete_range: below(prefix),
});

export const get = (key: string, how: IRangeRequest = {}): IRequestOp => ({
  request_range: { key: keyBytes(key), ...how },
});

export const getRange = (prefix: string, how: IRangeRequest = {}): IRequestOp => ({
  request_range: { ...below(prefix), ...how },
});

/** A read of the `limit` oldest keys under a prefix, in order of creation. */
export const getOldest = (prefix: string, limit: number): IRequestOp =>
  getRange(prefix, { sort_target: "Create", sort_order: "Ascend", limit });

export const nested = (request: ITxnRequest): IRequestOp => ({ request_txn: request });

export const absent = (key: string): ICompare => ({
  key: keyBytes(key),
  target: "Create",
  result: "Equal",
  create_revision: 0,
});

export const present = (key: string): ICompare => ({ ...absent(key), result: "Greater" });

/**
 * A Txn condition that the key was last modified at `revision`.
 * @param revision 0 to require that the key does not exist
 */
export const unchanged = (key: string, revision: bigint): ICompare => ({
  key: keyBytes(key),
  target: "Mod",
  result: "Equal",
  mod_revision: Number(revision),
});

/**
 * A Txn condition that the key was not written after `revision`. It also holds if the key does not
 * exist.
 */
export const notAfter = (key: string, revision: bigint): ICompare => ({
  key: keyBytes(key),
  target: "Mod",
  result: "Less",
  mod_revision: Number(revision) + 1,
});

/** Like `notAfter`, for all keys that begin with `prefix`. */
export const unchangedSince = (prefix: string, revision: bigint): ICompare => ({
  ...notAfter(prefix, revision),
  range_end: rangeEnd(prefix),
});

/** A Txn that writes the value unless the key already has it. Any other value is overwritten. */
export const putOnce = (key: string, value: string, lease?: string): ITxnRequest => ({
  compare: [{ key: keyBytes(key), target: "Value", result: "Equal", value: Buffer.from(value) }],
  failure: [put(key, value, lease)],
});

/**
 * Wraps operations in unguarded nested Txns, to fit more than etcd's limit into one request. The
 * limit counts only a Txn's own operations plus those of its longest child.
 * @param size operations per group. With the default, 200 operations make eight groups, far below
 * the limit
 */
export function inGroups(operations: readonly IRequestOp[], size = 25): IRequestOp[] {
  return chunksOf(operations, size).map((success) => nested({ success }));
}

export function chunksOf<T>(items: readonly T[], size: number): T[][] {
  assert(size >= 1, "a chunk has room for at least one item");
  const length = Math.ceil(items.length / size);
  return Array.from({ length }, (_, at) => items.slice(at * size, (at + 1) * size));
}

/** The key-value pair in the response to a single-key `get`, or null if the key does not exist. */
export function kvOf(response: IResponseOp | undefined): IKeyValue | null {
  return rangeOf(response).kvs[0] ?? null;
}

export function rangeOf(response: IResponseOp | undefined): IRangeResponse {
  const range = response?.response_range ?? null;
  assert(range !== null, "etcd answers a range with a range");
  return range;
}

export function txnOf(response: IResponseOp | undefined): ITxnResponse {
  const txn = response?.response_txn ?? null;
  assert(txn !== null, "etcd answers a nested Txn with its outcome");
  return txn;
}

export const textOf = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("utf8");

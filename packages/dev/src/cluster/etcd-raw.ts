import type { AbortOptions } from "@quorate/core/ports";
import { askJson } from "../servers/server.ts";
import { LocalClusterError } from "./errors.ts";

/** One key as etcd holds it. */
export interface RawEntry {
  readonly key: string;
  readonly value: string;
}

/**
 * Reads all keys under a prefix, like `etcdctl get --prefix`. It uses etcd's JSON gateway instead
 * of our adapter, so that a checker can compare the two.
 * @throws LocalClusterError
 */
export async function readEtcdPrefix(
  endpoint: string,
  prefix: string,
  { signal }: AbortOptions = {},
): Promise<readonly RawEntry[]> {
  const start = Buffer.from(prefix, "utf8");
  // The range's exclusive end is the prefix with its last byte incremented.
  const end = Buffer.from(start);
  end[end.length - 1] = (end[end.length - 1] ?? 0) + 1;
  const range = { key: start.toString("base64"), range_end: end.toString("base64") };
  type Answer = { header: object; kvs: Partial<RawEntry>[] };
  const answer = await askJson<Answer>(`${endpoint}/v3/kv/range`, signal, range);
  signal?.throwIfAborted();
  if (answer?.header === undefined)
    throw new LocalClusterError(
      `etcd at ${endpoint} answered ${JSON.stringify(answer)} to a read of ${prefix}`,
    );
  // Default to "", because etcd omits empty values and lists from its JSON.
  const text = (encoded = ""): string => Buffer.from(encoded, "base64").toString("utf8");
  return (answer.kvs ?? []).map(({ key, value }) => ({ key: text(key), value: text(value) }));
}

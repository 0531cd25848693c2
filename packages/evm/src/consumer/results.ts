import { LIMITS } from "@quorate/core";
import type { Block, Cluster } from "./cluster.ts";
import { keyOf, questionIdOf } from "./ids.ts";
import { openReader } from "./open-reader.ts";
import type { Reading } from "./result-reader.ts";

/** A question's result, and the attempt that recorded it. */
export interface QuestionResult {
  /** From 1 to 64. A consumer needs only the name and the value. */
  readonly attempt: number;
  readonly value: bigint;
}

/**
 * The result of a question at a block, or null if it has none yet.
 * @throws Error as `resultOf`, and if several attempts have a record, final or not. The chain does
 * not show which of those is genuine.
 * @example
 * ```ts
 * import { questionResultOf } from "quorate/consumer";
 *
 * const rpc = ["https://a.example", "https://b.example"];
 * const cluster = { rpc, recorder: "0x…", clusterId: "billing" };
 * const result = await questionResultOf(cluster, "invoice-17", "finalized");
 * if (result !== null) console.log(result.value);
 * ```
 */
export async function questionResultOf(
  cluster: Cluster,
  name: string,
  block: Block,
): Promise<QuestionResult | null> {
  const length = LIMITS.questionAttemptsMax;
  const ids = Array.from({ length }, (_, at) => questionIdOf(name, at + 1));
  const recorded = (await read(cluster, ids, block)).flatMap((reading, at) =>
    reading.record === null ? [] : { attempt: at + 1, reading },
  );
  if (recorded.length > 1) {
    const attempts = recorded.map(({ attempt }) => attempt).join(", ");
    throw new Error(
      `the question ${name} has records on the attempts ${attempts}, but may have only one. Act on none of them, and tell the trustees: their keys may be stolen`,
    );
  }
  const [sole] = recorded;
  if (sole === undefined) return null;
  const value = valueOf(sole.reading);
  return value === null ? null : { attempt: sole.attempt, value };
}

/**
 * The value of an id at a block, or null if it has none. An aborted id never gets one. A question's
 * name is not an id: use `questionResultOf`.
 * @throws Error if one provider would decide alone, too few endpoints answer, agree or can tell what
 * is final, or the address holds no recorder. No error shows an API key.
 * @example
 * ```ts
 * import { resultOf } from "quorate/consumer";
 *
 * const rpc = ["https://a.example", "https://b.example"];
 * const cluster = { rpc, recorder: "0x…", clusterId: "billing" };
 * const value = await resultOf(cluster, "tx-1", "finalized");
 * if (value !== null) console.log(value); // Compare with null, because 0n is a valid result.
 * ```
 */
export async function resultOf(cluster: Cluster, id: string, block: Block): Promise<bigint | null> {
  const [value = null] = await resultsOf(cluster, [id], block);
  return value;
}

/**
 * Like `resultOf`, for many ids. More than 200 ids take several calls, so pass a block number to
 * read them all from the same state.
 * @example
 * ```ts
 * import { resultsOf } from "quorate/consumer";
 *
 * const rpc = ["https://a.example", "https://b.example"];
 * const cluster = { rpc, recorder: "0x…", clusterId: "billing" };
 * const ids = ["tx-1", "tx-2"];
 * const values = await resultsOf(cluster, ids, "finalized");
 * const withoutResult = ids.filter((_, index) => values[index] === null);
 * ```
 */
export async function resultsOf(
  cluster: Cluster,
  ids: readonly string[],
  block: Block,
): Promise<(bigint | null)[]> {
  return (await read(cluster, ids, block)).map(valueOf);
}

/** At "latest" and at a block number, each record counts as final, because the caller chose that. */
async function read(cluster: Cluster, ids: readonly string[], block: Block): Promise<Reading[]> {
  if (typeof block !== "bigint" && !["finalized", "safe", "latest"].includes(block))
    throw new TypeError('block must be "finalized", "safe", "latest" or a bigint');
  const keys = ids.map((id) => keyOf(cluster.clusterId, id));
  const reader = openReader(cluster);
  const done = new AbortController();
  try {
    if (block === "finalized" || block === "safe")
      return await reader.read(keys, { kind: block }, done.signal);
    const records = await reader.recordsAt(keys, block, done.signal);
    return records.map((record) => ({ record, final: true }));
  } finally {
    // A request to a slow endpoint would keep the caller's process alive.
    done.abort();
  }
}

function valueOf({ record, final, unsure = [] }: Reading): bigint | null {
  if (final === null)
    throw new Error(
      `a result is recorded, but ${unsure.join(" and ")} can't tell whether it is final. That needs the final block's state, or the record's event in its block. Use archive nodes`,
    );
  return final && record !== null ? record.value : null;
}

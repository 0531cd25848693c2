import { assert, LIMITS } from "@quorate/core";
import type { AbortOptions, BlockRef } from "@quorate/core/ports";
import { ascending, max, min } from "../rpc/figures.ts";
import { gather } from "../rpc/gather.ts";
import type { AgreeOptions } from "../rpc/panel.ts";
import { answersOf, failuresOf, type Reply } from "../rpc/replies.ts";
import type { Work } from "./chain-endpoint.ts";
import { summarize } from "./chain-errors.ts";
import { blockByNumber } from "./chain-reads.ts";
import type { EndpointPool } from "./endpoint-pool.ts";

// One endpoint may lie, lag or follow a fork. A fact with permanent consequences (a nonce is final,
// a record is absent) is therefore taken only from a quorum.

// How long to wait for the other endpoints once a quorum has answered, in ms. One of them may have
// a later block than the quorum, but waiting for an offline endpoint's full timeout would be too
// slow.
const QUORUM_GRACE_MS = 200;
/** How long `readAvailable` waits for the remaining endpoints once it has enough answers, in ms. */
const AVAILABLE_GRACE_MS = 1_000;

/**
 * Resolves with the answer that a quorum gives, which may be null.
 * @param what names the read in errors
 * @throws ChainError RPC_DISAGREE without a quorum, or an error of `work` that a quorum has in common
 */
export function readAgreed<T>(
  pool: EndpointPool,
  what: string,
  work: Work<T>,
  options: AgreeOptions<T> = {},
): Promise<T> {
  return pool.askAgreed(what, (endpoint) => endpoint.run(work, options), options);
}

/** A strategy for how long to wait for the endpoints' replies to one read. */
export type Wait = <T>(
  pool: EndpointPool,
  asked: readonly Promise<Reply<T>>[],
) => Promise<readonly Reply<T>[]>;

/** Waits until shortly after a quorum has answered. */
const waitForQuorum: Wait = (pool, asked) => {
  const enough = (there: readonly Reply<unknown>[]): boolean =>
    answersOf(there).length >= pool.quorum;
  return gather(asked, { enough, graceMs: QUORUM_GRACE_MS }, pool.clock);
};

/**
 * Waits for a quorum and for every working endpoint, so that the quickest ones cannot hide a block
 * or a log. A dead endpoint costs one timeout, and is then not awaited until it has answered again.
 */
export const waitForWorking: Wait = (pool, asked) => {
  const enough = (there: readonly Reply<unknown>[]): boolean => {
    const pending = pool.endpoints.filter((_, index) => !there.some(({ from }) => from === index));
    const areAllHeard = pending.every((endpoint) => pool.faultOf(endpoint)?.kind === "failed");
    return areAllHeard && answersOf(there).length >= pool.quorum;
  };
  return gather(asked, { enough, graceMs: QUORUM_GRACE_MS }, pool.clock);
};

/**
 * The highest block that is final and canonical for a quorum. Endpoints lag by different amounts, so
 * those that are ahead are asked for their block at a lower height. Null if a quorum has no final block.
 * @param finalOf reads one endpoint's final block.
 * @throws ChainError RPC_DISAGREE as `readAgreed`.
 */
export async function readAgreedFinal(
  pool: EndpointPool,
  finalOf: Work<BlockRef | null>,
  { signal }: AbortOptions = {},
  wait: Wait = waitForQuorum,
): Promise<BlockRef | null> {
  const asked = pool.askAll(finalOf, { signal });
  const first = await wait(pool, asked);
  const early = await commonBlock(pool, first, { signal });
  if (early !== "none") return early;
  const all = first.length === asked.length ? first : await Promise.all(asked);
  const late = first.length === asked.length ? early : await commonBlock(pool, all, { signal });
  if (late !== "none") return late;
  throw pool.disagreement("final block", all);
}

/**
 * Collects several endpoints' values of a number on which honest endpoints may differ, such as a
 * gas price. The caller should take `middleOf` them. It waits for a quorum, and briefly for the
 * others.
 * @returns at least one answer
 * @throws ChainError if no endpoint answers
 */
export async function readSeveral<T>(
  pool: EndpointPool,
  work: Work<T>,
  { signal }: AbortOptions = {},
): Promise<readonly T[]> {
  return valuesOf(await waitForQuorum(pool, pool.askAll(work, { signal })));
}

/** Like `readSeveral`, but waits only briefly for an endpoint that has failed recently. */
export async function readAvailable<T>(
  pool: EndpointPool,
  work: Work<T>,
  { signal }: AbortOptions,
): Promise<readonly T[]> {
  const enough = (there: readonly Reply<T>[]): boolean => {
    const isAwaited = (_: string, index: number): boolean =>
      pool.whyAside(index) === null && !there.some(({ from }) => from === index);
    return answersOf(there).length >= (pool.labels.some(isAwaited) ? 2 : 1);
  };
  const rule = { enough, graceMs: AVAILABLE_GRACE_MS };
  return valuesOf(await gather(pool.askAll(work, { signal }), rule, pool.clock));
}

/** @throws ChainError if no endpoint has answered */
function valuesOf<T>(replies: readonly Reply<T>[]): readonly T[] {
  const answers = answersOf(replies);
  if (answers.length === 0) throw summarize(failuresOf(replies));
  return answers.map(({ value }) => value);
}

/**
 * The median. With three values, one faulty endpoint can't move it outside the range of the other
 * two.
 */
export function middleOf(figures: readonly bigint[], ofTwo: "lower" | "higher" = "lower"): bigint {
  const sorted = ascending(figures);
  const middle = sorted[Math.floor((sorted.length - (ofTwo === "lower" ? 1 : 0)) / 2)];
  assert(middle !== undefined, "there is at least one figure");
  return middle;
}

/** An account's transaction counts according to one endpoint. */
export interface AccountCounts {
  readonly latest: bigint;
  readonly pending: bigint;
}

/**
 * The lowest nonce that may be free: the highest transaction count that two endpoints have
 * reached, pending transactions included. A skipped nonce that is unused costs an empty transfer,
 * whereas a used nonce that is assigned again only costs time. The result is at most
 * `pooledNoncesMax` above their mined count, because no larger gap is filled.
 * @param counts one for each endpoint that answered. A single endpoint is trusted
 */
export function nonceFloorOf(counts: readonly AccountCounts[]): bigint {
  const mined = reachedByTwo(counts.map(({ latest }) => latest));
  const pooled = reachedByTwo(counts.map(({ latest, pending }) => max(latest, pending)));
  return min(pooled, mined + BigInt(LIMITS.pooledNoncesMax));
}

function reachedByTwo(figures: readonly bigint[]): bigint {
  const sorted = ascending(figures);
  return sorted.at(-2) ?? sorted.at(-1) ?? 0n;
}

async function commonBlock(
  pool: EndpointPool,
  replies: readonly Reply<BlockRef | null>[],
  { signal }: AbortOptions,
): Promise<BlockRef | null | "none"> {
  const answers = answersOf(replies);
  const blocks = answers
    .flatMap(({ from, value }) => (value === null ? [] : [{ from, block: value }]))
    .toSorted((a, b) => Number(b.block.number - a.block.number));
  for (const [index, { block }] of blocks.entries()) {
    const { number, hash } = block;
    if (index + 1 < pool.quorum) continue;
    // Compare the timestamp too. Otherwise a single endpoint could report a false timestamp with
    // the correct block hash.
    const isSame = (other: BlockRef | null | undefined): boolean =>
      other?.number === number &&
      other.hash === hash &&
      other.timestampSeconds === block.timestampSeconds;
    let supporters = blocks.filter((other) => isSame(other.block)).length;
    for (const higher of blocks.filter((other) => other.block.number > number)) {
      if (supporters >= pool.quorum) break;
      const canonical: Work<BlockRef | null> = (call) => blockByNumber(call, number);
      const [there] = answersOf([await pool.askAt(higher.from, canonical, { signal })]);
      if (isSame(there?.value)) supporters += 1;
    }
    if (supporters < pool.quorum) continue;
    for (const other of blocks)
      if (other.block.number === number && other.block.hash !== hash)
        pool.outvoted(other.from, `its block ${number} differs from that of a quorum`);
    return block;
  }
  return answers.length - blocks.length >= pool.quorum ? null : "none";
}

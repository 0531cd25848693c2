import { assert, LIMITS } from "@quorate/core";
import { type AbortOptions, type BlockRef, ChainError } from "@quorate/ports";
import { ascending, max, min } from "../rpc/figures.ts";
import { gather } from "../rpc/gather.ts";
import { agreeing, pairOf } from "../rpc/quorum.ts";
import { blockByNumber } from "./chain-reads.ts";
import {
  answersOf,
  type EndpointPool,
  failuresOf,
  nameOf,
  passing,
  type Reply,
  summarize,
  type Work,
} from "./endpoint-pool.ts";

// One endpoint may lie, lag or stand on a branch of its own. What decides for good (a nonce is
// final, a record is absent) is therefore taken only from two that say the same.

// How long a third endpoint is waited for once two have named their final block, in ms: the pair
// may hold one that is stuck, and the third a later block; yet a dead one must not cost its timeout.
const FINAL_GRACE_MS = 200;
/** How long `readAvailable` waits for the endpoints that it can do without, in ms. */
const AVAILABLE_GRACE_MS = 1_000;

/**
 * Asks every endpoint at once and resolves with what two of them say alike, absence (null) included.
 * Those that said something else are set aside. With one endpoint it is that one's word.
 * @param what names the read in errors.
 * @param partOf the fields to compare, as for `agreeing`. The others are one endpoint's word.
 * @throws ChainError RPC_DISAGREE when no two agree, or fewer than two answer; what `read` throws
 * when there is one endpoint; a ChainError of `work` that two endpoints have in common.
 */
export async function readAgreed<T>(
  pool: EndpointPool,
  what: string,
  work: Work<T>,
  { signal, partOf }: AbortOptions & { readonly partOf?: ((value: T) => unknown) | undefined } = {},
): Promise<T> {
  signal?.throwIfAborted();
  if (pool.labels.length === 1) return await pool.read(work, { signal });
  const asked = pool.askAll(work, { signal });
  return await new Promise<T>((resolve, reject) => {
    const replies: Reply<T>[] = [];
    for (const one of asked) {
      one.then((reply) => {
        replies.push(reply);
        const answers = answersOf(replies);
        const alike = agreeing(answers, pairOf(asked.length), partOf);
        if (alike[0] !== undefined) resolve(alike[0].value);
        if (replies.length < asked.length) return;
        // The late ones are judged too, so that a slow liar is known for the next read.
        if (alike.length === 0) return reject(disagreement(what, replies));
        for (const { from } of answers.filter((answer) => !alike.includes(answer)))
          pool.outvoted(from, `of the ${what} it says otherwise than two others`);
      }, reject);
    }
  });
}

/** The replies that are there a moment after two endpoints have answered. */
function gatherTwo<T>({ clock }: EndpointPool, asked: readonly Promise<Reply<T>>[]) {
  const enough = (there: readonly Reply<T>[]): boolean => answersOf(there).length >= 2;
  return gather(asked, { enough, graceMs: FINAL_GRACE_MS }, clock);
}

function disagreement<T>(what: string, replies: readonly Reply<T>[]): ChainError {
  const failures = failuresOf(replies);
  const told = new Map<string, ChainError>();
  for (const { error } of failures) {
    if (!(error instanceof ChainError)) continue;
    // A contract that two endpoints can't find is not there.
    if (told.has(error.code)) return error;
    told.set(error.code, error);
  }
  // Two that would agree are not there as long as one has dropped what it is asked for.
  const pruned = told.get("STATE_PRUNED");
  if (pruned !== undefined && failures.length >= replies.length - 1) return pruned;
  if (failures.length === replies.length) {
    const error = summarize(failures);
    if (error.code === "WRONG_CHAIN") return error;
  }
  const words = replies.map((reply) =>
    reply.kind === "answer"
      ? `${nameOf(reply)} has an answer of its own`
      : `${nameOf(reply)} failed: ${reply.error.message}`,
  );
  return passing(
    "RPC_DISAGREE",
    `no two chain endpoints say the same of the ${what}: ${words.join("; ")}`,
    failures[0]?.error,
  );
}

/**
 * The highest final block that two endpoints hold for canonical: their own final blocks differ when
 * one lags, so of two the lower is taken, if the other has the same block at that height.
 * Null when two have no final block yet.
 * @param finalOf reads one endpoint's final block.
 * @throws ChainError RPC_DISAGREE as `readAgreed`.
 */
export async function readAgreedFinal(
  pool: EndpointPool,
  finalOf: Work<BlockRef | null>,
  { signal }: AbortOptions = {},
): Promise<BlockRef | null> {
  signal?.throwIfAborted();
  if (pool.labels.length === 1) return await pool.read(finalOf, { signal });
  const asked = pool.askAll(finalOf, { signal });
  const first = await gatherTwo(pool, asked);
  const early = await commonBlock(pool, first, { signal });
  if (early !== "none") return early;
  const all = first.length === asked.length ? first : await Promise.all(asked);
  const late = first.length === asked.length ? early : await commonBlock(pool, all, { signal });
  if (late !== "none") return late;
  throw disagreement("final block", all);
}

/**
 * What several endpoints make of a figure that honest ones name differently, such as a price: of these `middleOf` is to be
 * taken. Waits for two answers where two are configured, and a moment longer for the others.
 * @returns at least one answer
 * @throws ChainError when no endpoint has one.
 */
export async function readSeveral<T>(
  pool: EndpointPool,
  work: Work<T>,
  { signal }: AbortOptions = {},
): Promise<readonly T[]> {
  if (pool.labels.length === 1) return [await pool.read(work, { signal })];
  return valuesOf(await gatherTwo(pool, pool.askAll(work, { signal })));
}

/** As `readSeveral`, but an endpoint that has failed of late is waited for only a moment. */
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

/** The middle one of several figures: whatever one endpoint of three says, it lies between what the others say. */
export function middleOf(figures: readonly bigint[], ofTwo: "lower" | "higher" = "lower"): bigint {
  const sorted = ascending(figures);
  const middle = sorted[Math.floor((sorted.length - (ofTwo === "lower" ? 1 : 0)) / 2)];
  assert(middle !== undefined, "there is at least one figure");
  return middle;
}

/** One endpoint's counts for an account. */
export interface AccountCounts {
  readonly latest: bigint;
  readonly pending: bigint;
}

/**
 * The highest count that any endpoint names, but never more than a pool holds above what two of them support. A
 * nonce is never given back, so one endpoint that lies must not be able to push it out of reach: what it can make
 * are gaps, and gaps are filled.
 * @param counts of every endpoint that answered; with one it is that one's word
 */
export function nonceFloorOf(counts: readonly AccountCounts[]): bigint {
  const mined = ascending(counts.map(({ latest }) => latest));
  const limit = (mined.at(-2) ?? mined.at(-1) ?? 0n) + BigInt(LIMITS.pooledNoncesMax);
  return min(counts.flatMap(({ latest, pending }) => [latest, pending]).reduce(max, 0n), limit);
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
    for (const higher of blocks.slice(0, index)) {
      const canonical: Work<BlockRef | null> = (call) => blockByNumber(call, number);
      const there =
        higher.block.number === number
          ? higher.block
          : answersOf([await pool.ask(higher.from, canonical, { signal })])[0]?.value;
      if (there?.hash !== hash) continue;
      // Who has another block at the very height that two agree on is on a branch of its own.
      for (const other of blocks)
        if (other.block.number === number && other.block.hash !== hash)
          pool.outvoted(other.from, `its block ${number} is another than two others have`);
      return block;
    }
  }
  return answers.length - blocks.length >= 2 ? null : "none";
}

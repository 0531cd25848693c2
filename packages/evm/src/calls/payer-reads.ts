// Chain reads for sending ledger anchors and commands' transactions. Each read continues without
// endpoints that are offline or stalled, but no single endpoint can overrule another that is up to
// date.

import type { AbortOptions, ChainReceipt, Hex } from "@quorate/core/ports";
import { middleOf, readAgreed, readAvailable } from "../client/agreement.ts";
import { canonicalReceipt, newestBlock } from "../client/chain-reads.ts";
import { type EndpointPool, passing, type Work } from "../client/endpoint-pool.ts";
import { agreeing, pairOf } from "../rpc/quorum.ts";
import { STALL_MS } from "../stalls/stall-rules.ts";
import { plausibleCount } from "./plausible.ts";

/**
 * The endpoints' answers, without that of a stalled endpoint. Of two answers, one is dropped if its
 * endpoint is behind the other and its newest block is a minute old. Of three or more, none is
 * dropped, because a majority decides.
 */
async function readUnstalled<T>(
  pool: EndpointPool,
  work: Work<T>,
  options: AbortOptions,
): Promise<readonly { readonly value: T }[]> {
  if (pool.labels.length === 1) return [{ value: await pool.read(work, options) }];
  const answers = await readAvailable(
    pool,
    async (call, label) => ({ value: await work(call, label), head: await newestBlock(call) }),
    options,
  );
  const [ahead, behind] = answers.toSorted((a, b) => Number(b.head.number - a.head.number));
  if (ahead === undefined || behind === undefined || answers.length > 2) return answers;
  const ageMs = pool.clock.nowMs() - 1_000 * Number(behind.head.timestampSeconds);
  return behind.head.number < ahead.head.number && ageMs >= STALL_MS ? [ahead] : answers;
}

/**
 * The answer on which two endpoints agree, or that of the only working endpoint. Null if they
 * disagree.
 */
export async function readCurrent<T>(
  pool: EndpointPool,
  work: Work<T>,
  options: AbortOptions & { readonly partOf?: (value: T) => unknown },
): Promise<T | null> {
  const answers = await readUnstalled(pool, work, options);
  return agreeing(answers, pairOf(answers.length), options.partOf)[0]?.value ?? null;
}

/**
 * The endpoints' median transaction count. If exactly two answer, they must agree on the pending
 * count: it becomes a nonce, and a wrong nonce would leave a signed call in the mempools
 * indefinitely.
 * @throws ChainError RPC_DISAGREE
 */
export async function currentCount(
  pool: EndpointPool,
  { from, at }: { readonly from: Hex; readonly at: "latest" | "pending" },
  options: AbortOptions,
): Promise<bigint> {
  const answers = await readUnstalled(pool, (call) => plausibleCount(call, from, at), options);
  const counts = answers.map(({ value }) => value);
  if (at === "latest" || counts.length !== 2 || counts[0] === counts[1]) return middleOf(counts);
  throw passing(
    "RPC_DISAGREE",
    `two endpoints report different next nonces, ${counts.join(" and ")} for ${from}, so nothing was sent: wait until its transactions are mined, or add a third endpoint to chain.rpcUrls`,
  );
}

export function currentReceipt(
  pool: EndpointPool,
  read: Work<ChainReceipt | null>,
  options: AbortOptions,
): Promise<ChainReceipt | null> {
  return readCurrent(pool, read, {
    ...options,
    partOf: (receipt) => receipt && [receipt.status, receipt.blockHash, receipt.events],
  });
}

/**
 * Whether a transaction other than `hashes` has used a nonce. Two endpoints must agree, because the
 * user is then told to repeat the call.
 * @throws ChainError as `readAgreed`
 */
export function isNonceLost(
  pool: EndpointPool,
  use: { readonly from: Hex; readonly nonce: bigint; readonly hashes: readonly Hex[] },
  options: AbortOptions,
): Promise<boolean> {
  const isLost: Work<boolean> = async (call) => {
    if ((await plausibleCount(call, use.from, "latest")) <= use.nonce) return false;
    const receipts = await Promise.all(use.hashes.map((one) => canonicalReceipt(call, one, null)));
    return receipts.every((receipt) => receipt === null);
  };
  return readAgreed(pool, "receipt", isLost, options);
}

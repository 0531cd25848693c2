// What a call that a person starts reads of its account. An endpoint that is dead or stalled must not
// stop such a call, so each read does with the endpoints that answer. Of two it believes the one
// that is further.

import type { AbortOptions, ChainReceipt, Hex } from "@quorate/ports";
import { middleOf, readAgreed, readAvailable } from "../client/agreement.ts";
import { canonicalReceipt, transactionCountAt } from "../client/chain-reads.ts";
import type { EndpointPool, Work } from "../client/endpoint-pool.ts";
import { agreeing, pairOf } from "../rpc/quorum.ts";

export async function currentCount(
  pool: EndpointPool,
  { from, at }: { readonly from: Hex; readonly at: "latest" | "pending" },
  options: AbortOptions,
): Promise<bigint> {
  const counts = await readAvailable(pool, (call) => transactionCountAt(call, from, at), options);
  return middleOf(counts, "higher");
}

/** The receipt that two endpoints have. One endpoint's counts too, unless two others have none. */
export async function currentReceipt(
  pool: EndpointPool,
  read: Work<ChainReceipt | null>,
  options: AbortOptions,
): Promise<ChainReceipt | null> {
  const answers = (await readAvailable(pool, read, options)).map((value) => ({ value }));
  const found = answers.filter(({ value }) => value !== null);
  const [agreed] = agreeing(found, pairOf(pool.labels.length));
  return (agreed ?? (answers.length - found.length < 2 ? found[0] : null))?.value ?? null;
}

/**
 * Whether a transaction other than `hashes` has used a nonce. The person is then told to repeat the
 * call, so two endpoints must say so.
 * @throws ChainError as `readAgreed`
 */
export function isNonceLost(
  pool: EndpointPool,
  use: { readonly from: Hex; readonly nonce: bigint; readonly hashes: readonly Hex[] },
  options: AbortOptions,
): Promise<boolean> {
  const isLost: Work<boolean> = async (call) => {
    if ((await transactionCountAt(call, use.from, "latest")) <= use.nonce) return false;
    const receipts = await Promise.all(use.hashes.map((one) => canonicalReceipt(call, one, null)));
    return receipts.every((receipt) => receipt === null);
  };
  return readAgreed(pool, "receipt", isLost, options);
}

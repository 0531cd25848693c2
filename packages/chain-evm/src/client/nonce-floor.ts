import { LIMITS } from "@quorate/core";
import { ascending, max, min } from "../rpc/figures.ts";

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

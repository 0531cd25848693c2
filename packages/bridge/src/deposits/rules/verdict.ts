// Pure rules that check whether a deposit that a guard has paid or holds exists on the source
// chain.

import type { Hex } from "@quorate/core/ports";
import type { GuardEvent, PaymentEvent } from "../../chain/guard/guard-events.ts";
import { isAfterEnd, isExcluded } from "./stage.ts";

/** A payment or a hold of the guard. It claims that the source has an event log with this hash. */
export interface Claim {
  readonly key: Hex;
  readonly logHash: Hex;
  /**
   * Together with `ordinal` (the log's position among the transaction's logs of the source event),
   * this locates the event log on the source chain.
   */
  readonly transactionHash: Hex;
  readonly ordinal: number;
}

/**
 * A transaction in a final block of the source chain, according to the receipts of a quorum of
 * endpoints.
 */
export interface FinalTransaction {
  readonly block: number;
  /** The hashes of the transaction's logs of the source event, in order. */
  readonly logHashes: readonly Hex[];
}

/**
 * The result of comparing a payment or hold with the source chain's final receipt.
 * - `displacing`: the event log at that position has other content, and the forgery blocks its
 *   payment.
 * - `invented`: the receipt has no event log at that position.
 * - `replayed`: a genuine log from before the guard's first source block.
 * - `late`: a genuine log from after the route's end, which the next route may pay too.
 */
export type ClaimVerdict = "true" | "displacing" | "invented" | "replayed" | "late";

export function verdictOn(
  { ordinal, logHash }: Claim,
  { block, logHashes }: FinalTransaction,
  firstSourceBlock: number,
  endBlock?: number,
): ClaimVerdict {
  const found = logHashes[ordinal];
  if (found === undefined) return "invented";
  if (found !== logHash) return "displacing";
  if (isExcluded(block, firstSourceBlock)) return "replayed";
  // Ignore an end block that is before the guard's first source block. It is left over from the
  // previous consumer's settings, and must not make payments look forged.
  const isOwnEnd = endBlock !== undefined && !isExcluded(endBlock, firstSourceBlock);
  return isOwnEnd && isAfterEnd(block, endBlock) ? "late" : "true";
}

/**
 * The guard's payments, without those whose keys were later marked as unspent.
 * @param events in chain order, including the kinds `paid` and `unspent`
 */
export function paymentsAmong(events: readonly GuardEvent[]): PaymentEvent[] {
  const payments = new Map<Hex, PaymentEvent>();
  for (const event of events) {
    if (event.kind === "paid") payments.set(event.key, event);
    if (event.kind === "unspent") payments.delete(event.key);
  }
  return [...payments.values()];
}

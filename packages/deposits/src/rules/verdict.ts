// Whether the source has the log that a guard has paid or holds. These rules are pure.

import type { GuardEvent, PaymentEvent } from "@quorate/chain-evm/internal";
import type { Hex } from "@quorate/ports";
import { isAfterEnd, isExcluded } from "./stage.ts";

/** A payment or a hold of the guard. It claims that the source has a log with this hash. */
export interface Claim {
  readonly key: Hex;
  readonly logHash: Hex;
  /** With the ordinal, the log's place on the source chain. */
  readonly transactionHash: Hex;
  readonly ordinal: number;
}

/** A transaction in a final block of the source, as the receipts of a quorum have it. */
export interface FinalTransaction {
  readonly block: number;
  /** The hashes of its logs of the event, by ordinal. */
  readonly logHashes: readonly Hex[];
}

/**
 * - `displacing`: the source has a log with other content at that place, which can't be paid meanwhile.
 * - `invented`: the final receipt has no log at that ordinal.
 * - `replayed`: a true log from before the guard's first source block.
 * - `late`: a true log from after the route's end, which its successor may pay too.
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
  // An end before the guard's first block is a predecessor's, left in the settings. It must not pause.
  const isOwnEnd = endBlock !== undefined && !isExcluded(endBlock, firstSourceBlock);
  return isOwnEnd && isAfterEnd(block, endBlock) ? "late" : "true";
}

/**
 * The payments whose KEY is still spent.
 * @param events in the chain's order, with the kinds `paid` and `unspent`
 */
export function paymentsAmong(events: readonly GuardEvent[]): PaymentEvent[] {
  const payments = new Map<Hex, PaymentEvent>();
  for (const event of events) {
    if (event.kind === "paid") payments.set(event.key, event);
    if (event.kind === "unspent") payments.delete(event.key);
  }
  return [...payments.values()];
}

import {
  type Charters,
  fieldsOf,
  listOf,
  type PeerId,
  parseBytes32,
  parsedBy,
  type ReadBy,
  type Receipt,
  receiptFromJson,
  type TxId,
  type TxRecord,
  textLike,
  type Verify,
  verifyReceipt,
  wholeNumber,
} from "@quorate/core";
import type { Anchor } from "@quorate/core/ports";

// A proposer's reports for the ledger, from rules version 2 on. This code is part of block
// validation and execution, so it must not read any node-local data.

/**
 * Maximum deliveries in one report, and receipts in one block. Together they take at most 45 kB, which fits beside a payload's other
 * fields at their largest.
 */
export const REPORTS_MAX = { deliveries: 100, receipts: 32 } as const;

const delivery = fieldsOf({
  txHash: parsedBy(parseBytes32),
  blockNumber: textLike(/^(0|[1-9]\d{0,19})$/, "a block number"),
  /** How many of the next ids in the payload's `confirmed` list this chain transaction recorded. */
  count: wholeNumber,
});
export type Delivery = ReadBy<typeof delivery>;

export const readDeliveries = listOf(delivery, REPORTS_MAX.deliveries);
export const readReceipts = listOf<Receipt>(receiptFromJson, REPORTS_MAX.receipts);
export const readAnchor = fieldsOf<Anchor>({ size: wholeNumber, root: parsedBy(parseBytes32) });

export interface Reports {
  readonly confirmed: readonly TxId[];
  readonly deliveries?: readonly Delivery[] | undefined;
  readonly receipts?: readonly Receipt[] | undefined;
  readonly anchor?: Anchor | undefined;
}

/** A result's chain transaction, as the tally keeps it. */
export type Place = NonNullable<TxRecord["chain"]>;

/** Whether each delivery covers some of the confirmed ids, and no others. */
export function areDeliveriesValid({ confirmed, deliveries = [] }: Reports): boolean {
  const placed = deliveries.reduce((sum, { count }) => sum + count, 0);
  return placed <= confirmed.length && deliveries.every(({ count }) => count > 0);
}

/**
 * Validates a proposer's reports. Receipts must be its own, and be consecutive within one run of its
 * process.
 */
export function areReportsValid(
  reports: Reports,
  proposer: PeerId,
  charters: Charters,
  verify: Verify,
): boolean {
  const { receipts = [] } = reports;
  if (!areDeliveriesValid(reports)) return false;
  if (leadingRun(receipts).length < receipts.length) return false;
  return receipts.every(
    (one) => one.peerId === proposer && verifyReceipt(one, charters, verify).ok,
  );
}

/**
 * The longest prefix of refusal receipts that are consecutive within one run of a node. One ledger
 * entry covers such a range.
 */
export function leadingRun(receipts: readonly Receipt[]): readonly Receipt[] {
  const [first] = receipts;
  if (first === undefined) return [];
  const end = receipts.findIndex(
    (one, i) => one.runStartedAtMs !== first.runStartedAtMs || one.sequence !== first.sequence + i,
  );
  return end < 0 ? receipts : receipts.slice(0, end);
}

export function placesOf({ confirmed, deliveries = [] }: Reports): ReadonlyMap<TxId, Place> {
  const places = new Map<TxId, Place>();
  let at = 0;
  for (const { count, txHash, blockNumber } of deliveries) {
    for (const txId of confirmed.slice(at, at + count)) places.set(txId, { txHash, blockNumber });
    at += count;
  }
  return places;
}

/**
 * Keeps a result's chain transaction only if all f + 1 confirming trustees name the same one. A
 * Byzantine trustee can thus keep the hash out of the ledger, but cannot insert a false one or
 * delay the confirmation.
 */
export function commonPlace(before: Place | undefined, said: Place | undefined): Place | undefined {
  const isSame = before?.txHash === said?.txHash && before?.blockNumber === said?.blockNumber;
  return isSame ? before : undefined;
}

export const isSameAnchor = (one: Anchor, other: Anchor | undefined): boolean =>
  one.size === other?.size && one.root === other.root;

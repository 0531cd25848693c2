// The rules by which a sender chooses nonces, and learns which transaction used them.

import { LIMITS } from "@quorate/core";
import type { AbortOptions, ChainReceipt, Hex } from "@quorate/core/ports";
import { middleOf, readAgreed, readSeveral } from "../client/agreement.ts";
import { canonicalReceipt, transactionCountAt } from "../client/chain-reads.ts";
import { max } from "../rpc/figures.ts";
import { addressHex } from "../rpc/hex.ts";
import { quantity } from "../rpc/rpc-shapes.ts";
import { type Account, COUNT_CONFIRMATION_MS, unlessFailed } from "./account.ts";
import { currentCount, currentReceipt, isNonceLost } from "./payer-reads.ts";
import { plausibleCount } from "./plausible.ts";
import { passesAt, transactionOf } from "./simulate.ts";
import type { Slot } from "./slot.ts";

/**
 * Unused nonces below the sender's lowest pending transaction. A reorg or a wrong transaction count
 * causes such a gap.
 */
export interface Gap {
  readonly size: bigint;
  readonly ageMs: number;
  /** True if the gap has lasted for `bumpAfterMs`. */
  readonly isLate: boolean;
}

export interface NonceRule {
  /** When to outbid another process's transaction at the same nonce. */
  readonly outbids: "at once" | "when late";
  minedCount(account: Account, options: AbortOptions): Promise<bigint>;
  /** The lowest nonce that a new call may take. */
  firstNonce(account: Account, count: bigint, options: AbortOptions): Promise<bigint>;
  /** Whether the mempools hold a transaction at this nonce that a new call would compete with. */
  isContested(account: Account, nonce: bigint, options: AbortOptions): Promise<boolean>;
  /** Whether receipts are worth reading for this nonce. */
  mayBeMined(nonce: bigint, count: bigint): boolean;
  receiptOf(
    account: Account,
    slot: Slot,
    hash: Hex,
    options: AbortOptions,
  ): Promise<ChainReceipt | null>;
  /**
   * Whether to give up on a transaction whose nonce has been reported as used for `usedMs`,
   * although no receipt was found.
   */
  isLost(account: Account, slot: Slot, usedMs: number, options: AbortOptions): Promise<boolean>;
  /**
   * How to handle a nonce gap. `fill` sends empty transfers. `abandon` gives up the calls above the
   * gap, so that they are sent again.
   */
  remedyFor(gap: Gap): "wait" | "fill" | "abandon";
}

/**
 * How long to wait for the receipt of a used nonce before the call is considered lost, in ms.
 * Receipts can lag behind blocks.
 */
const RECEIPT_TIMEOUT_MS = 10_000;

/**
 * For an account that no other process uses, so an unknown pending transaction must be left over
 * from an earlier run.
 */
export const EXCLUSIVE_NONCES: NonceRule = {
  outbids: "at once",
  async minedCount({ chain, pool, address }, options) {
    const { number } = await chain.head(options);
    return await readAgreed(
      pool,
      "transaction count",
      (rpc) => plausibleCount(rpc, address, number),
      options,
    );
  },
  firstNonce: (_account, count) => Promise.resolve(count),
  async isContested({ pool, address }, nonce, options) {
    const counts = await readSeveral(
      pool,
      (rpc) => transactionCountAt(rpc, address, "pending"),
      options,
    );
    return middleOf(counts) > nonce;
  },
  mayBeMined: (nonce, count) => nonce < count,
  receiptOf: ({ pool }, _slot, hash, options) =>
    readAgreed(pool, "receipt", (rpc) => canonicalReceipt(rpc, hash, null), options),
  isLost: (_account, _slot, usedMs) => Promise.resolve(usedMs >= RECEIPT_TIMEOUT_MS),
  remedyFor({ size, ageMs, isLate }) {
    if (size <= LIMITS.pooledNoncesMax) return isLate ? "fill" : "wait";
    return isLate || ageMs >= COUNT_CONFIRMATION_MS ? "abandon" : "wait";
  },
};

/**
 * For a key that a node may be using at the same time, so a call queues behind the account's
 * pending transactions. One working endpoint is enough.
 */
export const SHARED_NONCES: NonceRule = {
  outbids: "when late",
  minedCount: ({ pool, address }, options) =>
    currentCount(pool, { from: address, at: "latest" }, options),
  firstNonce: async ({ pool, address }, count, options) =>
    max(count, await currentCount(pool, { from: address, at: "pending" }, options)),
  isContested: () => Promise.resolve(false),
  // Always look for a receipt, because an endpoint's transaction count may lag behind its receipts.
  mayBeMined: () => true,
  receiptOf({ pool }, { call }, hash, options) {
    const recorder = call?.to ? addressHex(call.to) : null;
    return currentReceipt(pool, (rpc) => canonicalReceipt(rpc, hash, recorder), options);
  },
  async isLost({ pool, address }, { nonce, attempts }, usedMs, options) {
    if (usedMs < RECEIPT_TIMEOUT_MS) return false;
    const hashes = attempts.map(({ hash }) => hash);
    return await isNonceLost(pool, { from: address, nonce, hashes }, options);
  },
  remedyFor: () => "wait",
};

/** The call always takes the account's next nonce, and replaces any transaction that waits there. */
export const PREEMPTING_NONCES: NonceRule = {
  ...EXCLUSIVE_NONCES,
  // The answer only affects the first fee offer, so a failed read must not delay the call.
  isContested: async (...asked) =>
    (await unlessFailed(EXCLUSIVE_NONCES.isContested(...asked))) === true,
  // The replaced transaction may have been mined instead of ours. The contract accepts the call
  // only once, so if its simulation still passes, it was not mined. It is then sent again without
  // waiting for a late receipt.
  async isLost({ chain, pool, address }, { call }, usedMs, options) {
    if (call === null || usedMs >= RECEIPT_TIMEOUT_MS) return true;
    const block = quantity((await chain.head(options)).number);
    const transaction = transactionOf(address, call);
    return await readAgreed(
      pool,
      "simulation",
      (rpc) => passesAt(rpc, transaction, block),
      options,
    );
  },
  remedyFor: () => "abandon",
};

/**
 * A call only ever takes the account's next nonce, so that a pause (`PREEMPTING_NONCES`) has at
 * most one transaction to replace.
 */
export const YIELDING_NONCES: NonceRule = {
  ...EXCLUSIVE_NONCES,
  outbids: "when late",
  remedyFor: () => "abandon",
};

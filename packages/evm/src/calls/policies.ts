// The four uses of `CallSender`. Each combines a rule for nonces, one for fees and one for gas.

import type { AbortOptions, Fees } from "@quorate/core/ports";
import type { Rank } from "../rpc/budget.ts";
import type { Account } from "./account.ts";
import {
  COMMAND_FEES,
  escalatingFees,
  type FeeRule,
  feesBesideReserve,
  MARKET_FEES,
  type Reserve,
} from "./fee-rules.ts";
import { type GasRule, insistingGas, knownGas, simulatedGas } from "./gas-rules.ts";
import {
  EXCLUSIVE_NONCES,
  type NonceRule,
  PREEMPTING_NONCES,
  SHARED_NONCES,
  YIELDING_NONCES,
} from "./nonce-rules.ts";
import type { Call } from "./simulate.ts";

export interface SendPolicy {
  /** The priority of the sender's requests at a rate-limited endpoint. */
  readonly rank: Rank;
  readonly nonces: NonceRule;
  readonly fees: FeeRule;
  readonly gas: GasRule;
  /** How long a transaction may stay unmined before it is replaced, in ms. */
  readonly bumpAfterMs: number;
  /**
   * How long a transaction with sufficient fees may stay unmined before it is cancelled, in ms. By
   * default it is never cancelled.
   */
  readonly cancelAfterMs?: number;
  /**
   * Interval for reading gas and fees again while a transaction is refused for its cost or has
   * reached its fee cap, in ms.
   */
  readonly repriceMs: number;
}

/** Ethereum's block time, in ms. */
const BLOCK_MS = 12_000;
/**
 * Gas per 32-byte word of call data, enough for one approval at Ethereum's old price of storage.
 * A batch has one word per approval, and `BATCH_WORDS` more whose gas covers the transaction's base
 * cost. The first approval of a hold fills a storage slot, so each also gets the `SlotSurcharge`.
 */
const APPROVAL_GAS_PER_WORD = 45_000n;
const BATCH_WORDS = 2n;

/**
 * The minimum gas limits of a guardian's calls, and the balance that it reserves for pausing
 * guards.
 */
export const GUARDIAN_GAS = {
  /** Twice the gas of a pause on Ethereum. It fills no storage slot, so it needs no surcharge. */
  pause: 100_000n,
  /** Without the `SlotSurcharge`. */
  oneApproval: (BATCH_WORDS + 1n) * APPROVAL_GAS_PER_WORD,
  /**
   * Approvals must leave enough balance for this many pauses per guard, because the gas price may
   * rise.
   */
  reservedPauses: 2n,
} as const;

/**
 * The policy for a relay's payments: many pending transactions, from an account that no other
 * process uses, at market fees.
 */
export function paymentPolicy(settings: {
  readonly paymentGasMax: number;
  readonly bumpAfterMs: number;
  readonly cancelAfterMs: number;
}): SendPolicy {
  return {
    rank: "transaction",
    nonces: EXCLUSIVE_NONCES,
    fees: MARKET_FEES,
    gas: simulatedGas(BigInt(settings.paymentGasMax)),
    bumpAfterMs: settings.bumpAfterMs,
    cancelAfterMs: settings.cancelAfterMs,
    repriceMs: Math.min(settings.bumpAfterMs, BLOCK_MS),
  };
}

/** The policy for a command's call or a ledger anchor, whose key a node may be using too. */
export function commandPolicy(): SendPolicy {
  return {
    rank: "transaction",
    nonces: SHARED_NONCES,
    fees: COMMAND_FEES,
    gas: simulatedGas(null),
    bumpAfterMs: BLOCK_MS,
    repriceMs: BLOCK_MS,
  };
}

/**
 * A guardian's pause. It replaces the account's pending transaction, and may spend its whole balance.
 * @param approvalOffer the fees of an approval that this process has signed for a nonce
 */
export function pausePolicy(
  approvalOffer: (nonce: bigint) => Fees | null = () => null,
): SendPolicy {
  return {
    rank: "pause",
    nonces: PREEMPTING_NONCES,
    fees: escalatingFees(approvalOffer),
    gas: insistingGas(GUARDIAN_GAS.pause),
    bumpAfterMs: BLOCK_MS,
    repriceMs: 1_000,
  };
}

/** A guardian's approvals: one transaction at a time, which a pause can always replace. */
export function approvalPolicy(
  readReserve: (options: AbortOptions) => Promise<Reserve>,
): SendPolicy {
  return {
    rank: "watch",
    nonces: YIELDING_NONCES,
    fees: feesBesideReserve(readReserve),
    gas: knownGas(minimumOfApprovals),
    // A pause sent by another process doubles its tip five times in this interval, so it stays
    // ahead of the approval.
    bumpAfterMs: 5 * BLOCK_MS,
    repriceMs: BLOCK_MS,
  };
}

async function minimumOfApprovals(
  { slotSurcharge }: Account,
  { data }: Call,
  options: AbortOptions,
): Promise<bigint> {
  const words = BigInt(data.length) / 64n;
  const holds = words - BATCH_WORDS;
  return words * APPROVAL_GAS_PER_WORD + holds * (await slotSurcharge.read(options));
}

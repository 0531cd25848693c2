import type { Hex } from "@quorate/core/ports";
import type { ObservedLog } from "../chain/consumer/ids.ts";

/**
 * The stages of a pending deposit. Each check of the destination chain may move the deposit to any
 * stage.
 *
 *     new ─► unrecorded ─► recorded ─► sent ─► paid ─► closed, once that is final
 *                           ▲   │        │
 *                           └───┴────────┴──── held, paused, refused, parked, displaced
 *
 * - `recorded`: it can be sent now. `quorate deposit` uses the same stage names with the same meaning.
 * - `held`: it waits for the guard's delay, or after that for its guardians' approvals.
 * - `refused`: its simulation reverts, or needs too much gas. It is sent once the simulation passes.
 * - `parked`: its transaction has failed on the chain, or it is costly and costly payments have used their
 *   share of the daily gas budget. It is retried after a long backoff.
 * - `displaced`: the consumer has paid a different deposit under its key. A guard pays it if its
 *   owner's `move` call frees that key.
 */
export const STAGES = [
  "new",
  "unrecorded",
  "recorded",
  "sent",
  "held",
  "paused",
  "refused",
  "parked",
  "displaced",
  "paid",
] as const;

export type Stage = (typeof STAGES)[number];

/**
 * A deposit (an event log in a final source block) whose payment is not final yet. Its timestamps
 * are wall-clock times.
 */
export interface Entry {
  readonly key: Hex;
  readonly log: ObservedLog;
  readonly block: number;
  readonly seenMs: number;
  readonly stage: Stage;
  readonly stageSinceMs: number;
  readonly dueMs: number;
  readonly looks: number;
  /** The voting attempt under which the deposit was last found in the recorder contract. */
  readonly attempt: number | null;
  /** How many of this relay's transactions for the deposit have failed on the chain. */
  readonly failures: number;
  /**
   * How many times a transaction's nonce was consumed without a receipt, while the deposit stayed
   * unpaid.
   */
  readonly losses: number;
  readonly parkedUntilMs: number;
  /** The destination block at which the deposit was first seen as paid. */
  readonly paidAtBlock: number | null;
  readonly paidAtHash: Hex | null;
}

/** The result of checking one deposit on the destination chain. */
export interface Finding {
  /**
   * Besides the stages, `closed` means that the payment is final, and `excluded` that the deposit
   * is older than the guard's `firstSourceBlock`.
   */
  readonly stage: Stage | "closed" | "excluded";
  readonly changes?: Partial<Entry>;
  /** A human-readable explanation of the stage. */
  readonly detail?: string;
  /** When the stage is expected to end. */
  readonly untilMs?: number;
  /**
   * True if the guard's delay for this payment has passed, but guardians' approvals are still
   * missing.
   */
  readonly awaitsApprovals?: boolean;
  /**
   * The gas that the payment needs, if it has just been postponed for exceeding
   * `sender.usualGasMax`.
   */
  readonly costlyGas?: bigint | undefined;
  /** This relay's transaction that moved the deposit to this stage. */
  readonly presentedIn?: Hex;
  /**
   * The call to send. Set for a recorded deposit, unless another pending transaction is about to
   * pay it.
   */
  readonly payment?: Payment;
}

export interface Payment {
  readonly data: Hex;
  /** The gas that the simulation used. `gasLimit` adds a margin to it. */
  readonly gasNeeded: bigint;
  readonly gasLimit: bigint;
  /** True if this call releases a payment that the guard has held for its delay. */
  readonly isRelease: boolean;
  /**
   * True if the held payment lacks approvals. The call then reverts unless the payment still fits
   * the guard's rate limit (allowance) when it is mined.
   */
  readonly needsAllowance?: boolean;
}

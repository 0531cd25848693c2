import type { ObservedLog } from "@quorate/chain-evm";
import type { Hex } from "@quorate/ports";

/**
 * Where an open log stands. Each look at the destination may lead to any stage.
 *
 *     new ─► unrecorded ─► recorded ─► sent ─► paid ─► closed, once that is final
 *                           ▲   │        │
 *                           └───┴────────┴──── held, paused, refused, parked, displaced
 *
 * - `recorded`: it can be sent now. A name that `quorate deposit` also has means the same there.
 * - `held`: it waits for the guard's delay, or after that for its guardians' approvals.
 * - `refused`: its simulation reverts, or needs too much gas. It is sent once the simulation passes.
 * - `parked`: its transaction has failed on the chain, or it is costly and such payments have had their
 *   share of the day's gas. It is not sent for a long time.
 * - `displaced`: the consumer has spent its KEY on another log. A guard pays it if a move makes the KEY unspent.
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

/** A final log of the source whose payment is not final. Its times are of the wall clock. */
export interface Entry {
  readonly key: Hex;
  readonly log: ObservedLog;
  readonly block: number;
  readonly seenMs: number;
  readonly stage: Stage;
  readonly stageSinceMs: number;
  readonly dueMs: number;
  readonly looks: number;
  /** The attempt that was last found recorded. */
  readonly attempt: number | null;
  /** How often its transaction has failed on the chain. */
  readonly failures: number;
  /** How often its nonce was used with no receipt to say how, and it stayed unpaid. */
  readonly losses: number;
  readonly parkedUntilMs: number;
  /** The destination's block at which it was first seen paid. */
  readonly paidAtBlock: number | null;
  readonly paidAtHash: Hex | null;
}

/** What a look at the destination has found. */
export interface Finding {
  /** `closed`: its payment is final. `excluded`: it is older than a guard's `firstSourceBlock`. */
  readonly stage: Stage | "closed" | "excluded";
  readonly changes?: Partial<Entry>;
  /** For a person. */
  readonly detail?: string;
  /** When its stage is expected to end. */
  readonly untilMs?: number;
  /** It is held beyond its delay, because it lacks approvals. */
  readonly awaitsApprovals?: boolean;
  /** The gas that it needs, if `sender.usualGasMax` has just parked it. */
  readonly costlyGas?: bigint | undefined;
  /** This relay's transaction that has led to the stage. */
  readonly presentedIn?: Hex;
  /** For a recorded log, unless another transaction in the pool is about to pay it. */
  readonly payment?: Payment;
}

export interface Payment {
  readonly data: Hex;
  /** What its simulation has used. The limit leaves room beyond that. */
  readonly gasNeeded: bigint;
  readonly gasLimit: bigint;
  /** It releases a hold. */
  readonly isRelease: boolean;
  /** Its hold lacks approvals, so it reverts unless the allowance still covers it when it is mined. */
  readonly needsAllowance?: boolean;
}

// The result of looking up a source transaction. `quorate deposit --json` prints a `FoundDeposit`
// as it is, so its fields are released.

import type { Hex } from "@quorate/core/ports";
import type { Delivery } from "../../chain/adapters/adapter.ts";
import type { AssetUnit } from "../../chain/guard/assets.ts";
import type { Inclusion } from "../../chain/guard/consumer-history.ts";
import type { LoggedTransfer } from "../../chain/source/logged-transfer.ts";
import type { HoldApprovals } from "../rules/approvals.ts";
import type { Stage } from "../rules/stage.ts";

export interface LogStanding {
  readonly ordinal: number;
  readonly stage: "not final" | Exclude<Stage, "untracked">;
  readonly key: Hex;
  readonly logHash: Hex;
  /**
   * The number of the voting attempt whose recorded result is this event log's hash, or null if
   * none is.
   */
  readonly attempt: number | null;
  /** The id of `attempt`, or else of the first attempt. */
  readonly id: string;
  /**
   * When the hold's delay ends. Also null while the guard is paused, because resuming restarts the
   * delay.
   */
  readonly heldUntil: string | null;
  /**
   * Why submitting this event log to the consumer for payment would fail now, although it is
   * recorded or its delay has ended. Null if no failure is known.
   */
  readonly refusal: string | null;
  /**
   * The transaction in which the consumer marked this deposit's key as paid. In the stage
   * `displaced`, it paid a different log. Null if there is none, if `settlement` is set, or if the
   * endpoints can't find it.
   */
  readonly payment: (Inclusion & { readonly final: boolean }) | null;
  /**
   * The payment that the guard has made or holds for the event log, in the asset's smallest unit.
   * Null unless the stage is `paid`, `held` or `matured`, and the guard's event is found.
   */
  readonly payout: Payout | null;
  /**
   * The event log's own recipient and amount, if its event has such arguments, with the deposited
   * asset's unit.
   */
  readonly logged: Logged | null;
  /** The guardians' approvals of the held payment. Null unless an approval guard holds it. */
  readonly approvals: HoldApprovals | null;
  /**
   * The owner's declaration that a deposit with this key is paid outside the guard, or null. With a
   * settlement the stage is `paid`, or `displaced` if the settlement was for a different log.
   */
  readonly settlement: Settlement | null;
  /**
   * Whether the third-party bridge has delivered the message. Null unless the consumer is an
   * adapter without a guard. For an adapter, the stage `paid` only means attested.
   */
  readonly delivery: Delivery | null;
}

/**
 * Marks an event log as paid outside the bridge. The guard pays nothing, and the owner pays by hand
 * once the settlement is final.
 */
export interface Settlement {
  readonly final: boolean;
  /** The transaction and its block are null if the endpoints do not find the event. */
  readonly transactionHash: Hex | null;
  readonly block: number | null;
}

export interface Logged extends LoggedTransfer, Partial<AssetUnit> {}

export interface Payout extends AssetUnit {
  readonly asset: Hex;
  readonly to: Hex;
  readonly amount: bigint;
}

export interface FoundDeposit {
  readonly transactionHash: Hex;
  readonly sourceChainId: number;
  readonly block: number;
  readonly final: boolean;
  readonly destinationChainId: number;
  readonly consumer: string;
  readonly isGuard: boolean;
  /**
   * Until the transaction is final, these logs come from a single endpoint, unconfirmed by a
   * quorum.
   */
  readonly logs: readonly LogStanding[];
}

/** Why a transaction is not a deposit of the route. */
export interface NoDeposit {
  /**
   * - `unknown`: the source chain does not have it, but may still mine it.
   * - `failed`: it involves this route's source contract, but made no deposit.
   * - `other route`: the source chain has it, and it may be a deposit of another route.
   * - `destination`: it is a transaction of the consumer's chain.
   */
  readonly reason: "unknown" | "failed" | "other route" | "destination";
  readonly message: string;
}
